/* The log-in of a page that broadcasts on a channel, or hosts its stage. Loop thread. */
#ifndef NODES_SERVICES_ENCODERS_PAGE_LOGIN_H
#define NODES_SERVICES_ENCODERS_PAGE_LOGIN_H

#include "nodes/runtime/role.h"
#include "nodes/site/secrets/pass.h"

#define PAGE_LOGIN_NOTE_SIZE (1 + ACCOUNT_SECRET_MAX)

#define PAGE_UNAVAILABLE "unavailable"

/* The code chooses the page's text, and whether it tries again. */
struct page_refusal {
    const char *code; /* NULL: none */
    const char *text;
    bool is_lasting; /* the user lacks the right */
};

/* Those who may make a channel's stream key may broadcast on it. */
struct page_refusal page_login_check(const struct node *node, const struct pass *pass,
                                     const char *channel);

/* A note carries the request's cookie to its WebSocket (ws_note). Without a cookie that counts, the
 * pass has no token. */
void page_login_write_note(const struct node *node, struct http_exchange *ex,
                           char ret_note[PAGE_LOGIN_NOTE_SIZE]);
struct pass page_login_read_note(const char *note);

#endif
