#include "nodes/services/encoders/page_login.h"

#include <stdio.h>

#include "net/http/view.h"

/* A note is one of these, and then the token of the cookie. */
#define MARK_TRUSTED   't'
#define MARK_UNTRUSTED 'u'

static int find_role(struct views *views, const char *channel, const char *user,
                     enum account_role *ret_role)
{
    int rc = accounts_role(views, channel, user, ret_role);
    if (rc == 0 && *ret_role == ACCOUNT_STAFF) {
        return accounts_channel_role(views, channel, user, ret_role);
    }
    return rc;
}

struct page_refusal page_login_check(const struct node *node, const struct pass *pass,
                                     const char *channel)
{
    struct account_identity id;
    enum account_role role = ACCOUNT_NONE;
    if (pass->expires_ms != 0 && env_wall_ms(node->env) >= pass->expires_ms) {
        return (struct page_refusal){PAGE_UNAVAILABLE, "The pass has expired.", false};
    }
    int rc = pass_find_user(node->views, pass, &id);
    if (rc == WEIR_EAUTH) {
        return (struct page_refusal){"unauthorized", "This log-in or token has ended.", true};
    }
    if (rc == 0 && (account_has_scope(&id, ACCOUNT_SESSION) || account_has_scope(&id, "channel"))) {
        rc = find_role(node->views, channel, id.user.name, &role);
    }
    if (rc != 0 && rc != WEIR_ENOTFOUND) {
        return (struct page_refusal){PAGE_UNAVAILABLE, "Log-ins can't be checked.", false};
    }
    if (role < ACCOUNT_OWNER) {
        return (struct page_refusal){
            "forbidden", "This needs the owner's log-in, or a token with the scope 'channel'.",
            true};
    }
    return (struct page_refusal){0};
}

void page_login_write_note(const struct node *node, struct http_exchange *ex,
                           char ret_note[PAGE_LOGIN_NOTE_SIZE])
{
    struct pass cookie = {0};
    /* Browsers also send the cookie with the sockets of other sites. */
    if (!http_is_from_own_page(ex) || !pass_of_request(node, ex, &cookie) || !cookie.is_cookie) {
        cookie.token[0] = '\0';
    }
    (void)snprintf(ret_note, PAGE_LOGIN_NOTE_SIZE, "%c%s",
                   cookie.is_untrusted_cookie ? MARK_UNTRUSTED : MARK_TRUSTED, cookie.token);
}

struct pass page_login_read_note(const char *note)
{
    struct pass cookie = {.is_untrusted_cookie = note[0] == MARK_UNTRUSTED};
    (void)snprintf(cookie.token, sizeof(cookie.token), "%s", note + 1);
    return cookie;
}
