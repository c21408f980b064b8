/* Who makes a request, and whether that is enough for its endpoint.
 *
 * A user proves it with a token, in `Authorization: Bearer` or in the cookie of a log-in. A pass
 * (nodes/site/secrets/pass.h) stands for its token. The node first catches up with the log, so that
 * a token is valid on every node once it was issued, and invalid once it was revoked. */
#include <string.h>

#include "base/text/strbuf.h"
#include "net/http/view.h"
#include "nodes/api/accounts/session.h"
#include "nodes/api/idempotency/once.h"
#include "nodes/api/limits.h"
#include "nodes/api/reason.h"
#include "nodes/api/request.h"
#include "nodes/api/shared_bans.h"
#include "nodes/runtime/conventions.h"
#include "nodes/runtime/token_scope.h"
#include "nodes/services/admission/guard.h"
#include "nodes/services/forwarding/view_guard.h"
#include "nodes/services/relays/relays.h"
#include "nodes/site/audience/standing.h"
#include "nodes/site/secrets/pass.h"
#include "views/accounts/audience.h"

bool api_credential(const struct api_request *req, struct pass *ret)
{
    *ret = (struct pass){0};
    return req->ex != NULL && pass_of_request(req->node, req->ex, ret);
}

/* --- Rights --- */

static bool is_of_channel(enum api_right right)
{
    return right >= API_VIP && right <= API_OWNER;
}

bool api_has_right(const struct api_request *req, enum api_right right)
{
    static const enum account_role least[] = {
        [API_VIP] = ACCOUNT_VIP,       [API_MODERATOR] = ACCOUNT_MODERATOR,
        [API_EDITOR] = ACCOUNT_EDITOR, [API_OWNER] = ACCOUNT_OWNER,
        [API_STAFF] = ACCOUNT_STAFF,   [API_OPERATOR] = ACCOUNT_OPERATOR,
    };
    if (req->who.role == ACCOUNT_STAFF) {
        return right <= API_MODERATOR || right == API_STAFF ||
               req->who.channel_role >= least[right];
    }
    return req->who.role >= least[right];
}

static bool check_scope(struct api_request *req, const struct account_identity *id)
{
    enum token_scope accepted[TOKEN_SCOPES];
    const size_t n = endpoint_scopes(req->endpoint, accepted);
    if (n == 0 || token_has_scope(id, accepted[n - 1])) {
        return true;
    }
    req->who.has_narrow_scope = true;
    char text[160];
    struct strbuf names = strbuf_over(text, sizeof(text));
    for (size_t i = 0; i < n; i++) {
        if (token_has_scope(id, accepted[i])) {
            return true;
        }
        strbuf_printf(&names, "%s'%s'", i > 0 ? " or " : "", token_scope_names[accepted[i]]);
    }
    api_error(req, 403, "forbidden", "this token lacks the scope %s", text);
    return false;
}

bool api_require_session(struct api_request *req)
{
    if (!req->who.session) {
        api_error(req, 403, "forbidden", "this needs a log-in; a token is not enough");
    }
    return !req->answered;
}

bool api_is_from_elsewhere(const struct api_request *req)
{
    const enum http_page page = req->ex != NULL ? http_view(req->ex)->page : HTTP_PAGE_NONE;
    return page == HTTP_PAGE_SITE || page == HTTP_PAGE_FOREIGN;
}

bool api_require_own_origin(struct api_request *req)
{
    const char *origin = api_header(req, "origin");
    if (api_is_from_elsewhere(req) && !pass_origin_is_known(req->node->config, origin) &&
        !pass_origin_is_front(req->node->homes, origin) &&
        !relays_any_url(req->node->relays, pass_origin_is, origin)) {
        api_error(req, 403, "wrong_origin", "this request must come from this site");
    }
    return !req->answered;
}

static struct gate_request gate_of(const struct api_request *req)
{
    return (struct gate_request){req->node->env, req->views, req->name, req->who.user,
                                 shared_bans_list_of(req, req->who.user)};
}

bool api_gate(struct api_request *req, enum gate_kind kind, const char *text)
{
    const struct gate_request request = gate_of(req);
    struct gate_answer answer;
    if (req->answered || req->who.user[0] == '\0') {
        return !req->answered;
    }
    if (api_check(req, gate_check(&request, kind, text, &answer), "channel") &&
        answer.verdict != VERDICT_OK) {
        api_error(req, answer.verdict == VERDICT_MALFORMED ? 400 : 403,
                  verdict_name(answer.verdict), "%s", answer.reason);
    }
    return !req->answered;
}

/* --- From the credential to the handler --- */

/* A channel that is suspended or closed can only be read and emptied. */
static void check_channel_state(struct api_request *req)
{
    const struct endpoint *e = req->endpoint;
    if (!endpoint_is_of_channel(e) || strcmp(e->method, "GET") == 0 ||
        strcmp(e->method, "DELETE") == 0) {
        return;
    }
    enum account_state state = accounts_channel_state_of(req->views, req->name);
    if (state != ACCOUNT_ACTIVE) {
        const char *word = accounts_channel_word(req->views, req->name);
        api_error(req, 403, word, "%s is %s", req->name, word);
    }
}

static void refuse_watcher(struct api_request *req)
{
    struct http_exchange *ex = api_take_exchange(req);
    if (ex != NULL) {
        watch_refuse(req->node, ex, req->name);
    }
}

/* Refuses a user who acts in a channel without the right to watch it. */
static void require_watcher(struct api_request *req)
{
    const struct endpoint *e = req->endpoint;
    struct account_audience audience;
    if (e->right != API_USER || !endpoint_is_of_channel(e) || strcmp(e->method, "DELETE") == 0 ||
        e->guard == GUARD_NONE || req->who.user[0] == '\0' ||
        !api_check(req, watch_audience(req->views, req->name, &audience), "channel")) {
        return;
    }
    bool buys_right = audience.level == AUDIENCE_SUBSCRIBERS && e->guard == GUARD_BUYERS;
    const char *ticket = api_query(req, WATCH_TICKET_PARAMETER);
    if (buys_right || watch_admits(req->node, req->name, req->who.user, ticket)) {
        return;
    }
    if (!e->takes_video_link ||
        watch_sole_broadcast(req->node, req->name, req->who.user, ticket) == 0) {
        refuse_watcher(req);
    }
}

static void run_handler(struct api_request *req)
{
    static const enum view_topic topics[] = {[WITH_PRIVATE] = VIEW_PRIVATE,
                                             [WITH_ACCOUNTS] = VIEW_ACCOUNTS,
                                             [WITH_LIFECYCLE] = VIEW_LIFECYCLE,
                                             [WITH_LEDGER] = VIEW_LEDGER};
    const struct endpoint *e = req->endpoint;
    if (req->ex == NULL) {
        return;
    }
    if (e->catch_up != NO_CATCH_UP) {
        api_catch_up(req, topics[e->catch_up], e->catch_up == WITH_PRIVATE ? NULL : req->name);
    }
    api_run(req, e->run);
}

static void require_private(struct api_request *req)
{
    if (req->ex != NULL && view_guard_blocks(req->node, req->endpoint)) {
        view_guard_refuse(req->node, api_take_exchange(req));
    }
}

static void note_ignored(struct api_request *req)
{
    if (req->ex != NULL) {
        req->ignored_fields =
            api_own_json(req, endpoint_note_ignored(req->endpoint, req->ex, req->body));
    }
}

static void check_and_run(struct api_request *req)
{
    api_run(req, check_channel_state);
    api_run(req, require_watcher);
    api_run(req, api_limit_endpoint);
    api_run(req, shared_bans_ask);
    api_run(req, staff_check_reason);
    api_run(req, run_handler);
}

static void run_endpoint(struct api_request *req)
{
    const struct endpoint *e = req->endpoint;
    if (req->ex == NULL) {
        return; /* nothing has begun */
    }
    if (endpoint_takes_json(e)) {
        api_parse_body(req);
    }
    note_ignored(req);
    if (strcmp(e->method, "GET") != 0) {
        api_await_rules(req);
    }
    api_run(req, require_private);
    api_run_once(req, check_and_run);
}

static bool check_right(struct api_request *req)
{
    enum api_right right = req->endpoint->right;
    const char *channel = is_of_channel(right) ? req->name : "";
    int rc = standing_role(req->views, channel, req->who.user, api_now_ms(req), &req->who.role);
    if (rc == 0 && is_of_channel(right)) {
        (void)accounts_channel_role(req->views, channel, req->who.user, &req->who.channel_role);
    }
    if (api_check(req, rc, is_of_channel(right) ? "channel" : "log-in") &&
        !api_has_right(req, right)) {
        api_error(req, 403, "forbidden", "%s may not do this: it needs the role '%s'%s%s",
                  req->who.user, api_right_name(right), is_of_channel(right) ? " in " : "",
                  channel);
    }
    return !req->answered;
}

static void refuse_login(struct api_request *req, const char *text)
{
    const char *problem = req->ex != NULL ? pass_cookie_problem(req->ex) : NULL;
    api_error(req, 401, "unauthorized", "%s", problem != NULL ? problem : text);
}

static bool identify(struct api_request *req, const struct pass *credential)
{
    const char *token = credential->token;
    struct account_identity id;
    int rc = pass_find_user(req->views, credential, &id);
    if (rc == WEIR_EAUTH) {
        refuse_login(req, "this log-in or token has ended; log in again");
    }
    if (!api_check(req, rc, "log-in")) {
        return false;
    }
    req->who.since_ms = account_has_scope(&id, SESSION_APPROVED) ? 0 : id.issued_ms;
    req->who.session = account_has_scope(&id, ACCOUNT_SESSION);
    memcpy(req->who.user, id.user.name, sizeof(req->who.user));
    account_secret_hash(token, req->who.token);
    if (check_scope(req, &id) && pass_is_limited(credential) &&
        !endpoint_takes_pass(req->endpoint)) {
        api_error(req, 403, PASS_REFUSAL_CODE, PASS_REFUSAL_TEXT);
    }
    return !req->answered;
}

static bool authenticate(struct api_request *req)
{
    struct pass *credential = api_alloc(req, sizeof(*credential));
    char user[NAME_LEN_MAX + 1] = "";
    bool changes = strcmp(req->endpoint->method, "GET") != 0;
    if (credential == NULL) {
        return false;
    }
    if (!api_credential(req, credential)) {
        refuse_login(req, "log in first, or send a token");
    } else if (changes && credential->is_cookie && !http_is_from_own_page(req->ex)) {
        api_error(req, 403, "wrong_origin", "requests with a cookie must come from this site");
    } else if (!account_token_user(credential->token, user)) {
        api_error(req, 401, "unauthorized", "this is no token of this site");
    }
    if (req->answered) {
        return false;
    }
    api_start_catch_up(req, VIEW_ACCOUNTS, user);
    /* Users see what they changed on another node. */
    if (req->endpoint->right == API_USER && !req->endpoint->ignores_private) {
        api_start_catch_up(req, VIEW_PRIVATE, NULL);
    }
    return api_await(req, "views") && identify(req, credential) && check_right(req);
}

/* With the secret, or without anything that could be checked later. */
static bool needs_secret(const struct node *node, const struct endpoint *e,
                         const struct http_exchange *ex)
{
    struct pass credential;
    return http_header(ex, "x-weir-secret") != NULL ||
           (e->right == API_OPERATOR && !pass_of_request(node, ex, &credential) &&
            pass_cookie_problem(ex) == NULL);
}

static bool admit(void *role, const struct endpoint *e, struct http_exchange *ex)
{
    const struct api *api = role;
    return !needs_secret(api->node, e, ex) || node_authorised(api->node, ex);
}

/* A change may name a user or channel that another node has just created. Some changes must work
 * without a quorum, so a failure to catch up does not refuse it. */
static bool accept_secret(struct api_request *req)
{
    req->who.role = ACCOUNT_OPERATOR;
    return strcmp(req->endpoint->method, "GET") == 0 ||
           api_try_catch_up(req, VIEW_ACCOUNTS, req->name);
}

static bool learn_who_asks(struct api_request *req)
{
    if (req->endpoint->right == API_ANYONE) {
        return true;
    }
    if (needs_secret(req->node, req->endpoint, req->ex)) { /* `admit` has checked it */
        return accept_secret(req);
    }
    return authenticate(req);
}

static void begin(struct api_request *req)
{
    if (learn_who_asks(req)) {
        run_endpoint(req);
    }
}

static void run(const struct endpoint_call *call)
{
    api_request_run(call, begin);
}

const struct endpoint_runner api_runner = {.admit = admit, .run = run};
