/* One attempt to deliver a mail, as a transfer. Web pushes have the same outcomes. Loop thread. */
#ifndef NODES_API_MAIL_DELIVERY_H
#define NODES_API_MAIL_DELIVERY_H

#include "nodes/api/api.h"

enum delivery {
    DELIVERY_SENT,
    DELIVERY_GONE,    /* the browser has no such subscription any more */
    DELIVERY_REFUSED, /* permanently */
    DELIVERY_LATER,   /* no answer, asked to wait, or a problem of this site's set-up */
};
/* Of a finished transfer of a mail or a web push. */
enum delivery delivery_of(const struct transfer *transfer);

/* --- smtp.c --- */

/* Header values have no line breaks: they are checked where they come in. */
struct mail {
    const char *to, *subject, *text;
    const char *id;      /* the same for a repetition, so that mail programs show it once */
    const char *headers; /* more lines; may be NULL */
    int64_t created_ms;
    const char *sender; /* its name, unless mail.from has one; NULL: "Weir" */
    const char *html;   /* an alternative to the text; may be NULL */
    /* For mail_brand.h: */
    const char *language;
    uint64_t link_lines; /* as in struct mail_words */
};
/* NULL: out of memory. */
struct transfer *smtp_transfer(const struct config *config, struct transfer_lane *lane,
                               const struct mail *mail);
/* The same connection and log-in, without a mail. */
struct transfer *smtp_probe(const struct config *config, struct transfer_lane *lane);

#endif
