#include "nodes/ingest/browser/refusals.h"

#include <string.h>

static int find_role(struct views *views, const char *channel, const char *user,
                     enum account_role *ret_role)
{
    int rc = accounts_role(views, channel, user, ret_role);
    if (rc == 0 && *ret_role == ACCOUNT_STAFF) {
        return accounts_channel_role(views, channel, user, ret_role);
    }
    return rc;
}

struct browser_refusal browser_check_right(const struct node *node, const struct pass *pass,
                                           const char *channel)
{
    struct account_identity id;
    enum account_role role = ACCOUNT_NONE;
    if (pass->expires_ms != 0 && env_wall_ms(node->env) >= pass->expires_ms) {
        return (struct browser_refusal){BROWSER_UNAVAILABLE, "The pass has expired.", false};
    }
    int rc = pass_find_user(node->views, pass, &id);
    if (rc == WEIR_EAUTH) {
        return (struct browser_refusal){"unauthorized", "This log-in or token has ended.", true};
    }
    if (rc == 0 && (account_has_scope(&id, ACCOUNT_SESSION) || account_has_scope(&id, "channel"))) {
        rc = find_role(node->views, channel, id.user.name, &role);
    }
    if (rc != 0 && rc != WEIR_ENOTFOUND) {
        return (struct browser_refusal){BROWSER_UNAVAILABLE, "Log-ins can't be checked.", false};
    }
    if (role < ACCOUNT_OWNER) {
        return (struct browser_refusal){
            "forbidden", "This needs the owner's log-in, or a token with the scope 'channel'.",
            true};
    }
    return (struct browser_refusal){0};
}

const char *browser_code_of(const char *text)
{
    static const struct {
        const char *beginning, *code;
    } codes[] = {
        {"An operator has ended", "held"},
        {"The broadcast was ended", "stopped"},
        {"The broadcast is already over", "cut_short"},
        {"Another encoder took over", "replaced"},
        {"Too many encoders", "busy"},
        {"This channel ", "suspended"},
    };
    for (size_t i = 0; i < sizeof(codes) / sizeof(codes[0]); i++) {
        if (strncmp(text, codes[i].beginning, strlen(codes[i].beginning)) == 0) {
            return codes[i].code;
        }
    }
    return BROWSER_UNAVAILABLE;
}
