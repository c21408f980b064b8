/* The HTML form of a mail. All texts stay text. Pure; any thread. */
#ifndef NODES_API_MAIL_MAIL_HTML_H
#define NODES_API_MAIL_MAIL_HTML_H

#include "base/bytes.h"

#define MAIL_LINKS_MAX 8

struct mail_link {
    const char *label, *url;
};

struct mail_html {
    const char *site_name;
    const char *color;    /* "#rrggbb"; NULL: none */
    const char *logo_url; /* NULL: none */
    const char *text;
    uint64_t link_lines;                     /* as in struct mail_words */
    struct mail_link footer[MAIL_LINKS_MAX]; /* unused ones are empty */
};
void mail_html_put(const struct mail_html *html, struct bytes *out);

#endif
