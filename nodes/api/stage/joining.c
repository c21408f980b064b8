/* What the holder of a link or of a speaker's key can ask for. No account is needed. Without a
 * valid key, no response tells anything about the stage. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "net/http/view.h"
#include "nodes/api/field_error.h"
#include "nodes/api/limits.h"
#include "nodes/api/notify/notifier.h"
#include "nodes/api/shared_bans.h"
#include "nodes/api/stage/shared.h"
#include "nodes/runtime/json/build.h"
#include "nodes/runtime/token_scope.h"
#include "nodes/site/secrets/pass.h"
#include "nodes/site/stage/right.h"
#include "proto/messages.h"
#include "views/stage/links.h"

#define TURN_MS   50 /* between two records of one link or speaker, on one node */
#define TURNS_MAX 40 /* that a request waits */

static_assert(SHOWN_NAME_CHARACTERS_MAX <= SPEAKER_NAME_CODEPOINTS_MAX, "the fold takes each name");

/* --- Links --- */

static void refuse_link(struct api_request *req)
{
    api_error(req, 403, "invalid_link", "this link is wrong, has expired, or was revoked");
}

static bool find_link(struct api_request *req, uint64_t id, struct stage_link *ret_link)
{
    int rc = stage_link_find(req->views, req->name, id, api_now_ms(req), ret_link);
    if (rc == WEIR_ENOTFOUND) {
        refuse_link(req);
    }
    return api_check(req, rc, "link");
}

/* A wrong key causes no wait and no record. */
static bool require_link(struct api_request *req, struct stage_link *ret_link)
{
    const char *key = api_text(req, "link");
    uint64_t id = 0;
    if (!api_within_budget(req) ||
        !api_require_rules(req, VIEW_LIFECYCLE, req->name, STAGE_RULES)) {
        return false;
    }
    int rc = stage_link_key_read(req->node, req->name, key, &id);
    if (rc == WEIR_EAUTH) {
        refuse_link(req);
    }
    return api_check(req, rc, "link") && api_catch_up(req, VIEW_LIFECYCLE, req->name) &&
           find_link(req, id, ret_link);
}

static void post_invitation(struct api_request *req)
{
    struct stage_link link;
    struct notify_channel channel;
    const struct stage *stage = require_link(req, &link) ? stage_of_request(req) : NULL;
    if (stage == NULL) {
        return;
    }
    notifier_channel(req->api, req->name, &channel);
    const bool has_shown_name = channel.shown_name[0] != '\0';
    api_reply(req, 200,
              JSON_OBJECT(JSON_TEXT("channel", req->name),
                          JSON_TEXT("display_name",
                                    has_shown_name ? channel.shown_name : channel.display_name),
                          JSON_FLAG("open", stage->is_open),
                          JSON_FLAG("recorded", stage_is_recorded(req->node, stage)),
                          JSON_TAKE("channels", stage_channels_json(stage))));
}

/* --- Who asks --- */

/* With the cookie of an ended log-in, the request goes on as that of a visitor. */
static void refuse_unless_stale(struct api_request *req, const struct pass *credential,
                                const char *user)
{
    if (!credential->is_cookie) {
        api_error(req, 401, "unauthorized", "this log-in or token has ended; log in again");
    } else if (accounts_user_state(req->views, user) == ACCOUNT_SUSPENDED) {
        api_error(req, 403, "suspended", "the account %s is not active", user);
    }
}

/* Sets req->who.user, if the request has a log-in or a token. */
static bool identify(struct api_request *req)
{
    struct pass *credential = api_alloc(req, sizeof(*credential));
    struct account_identity identity;
    char user[NAME_LEN_MAX + 1] = "";
    if (credential == NULL || !api_credential(req, credential)) {
        return !req->answered && req->ex != NULL;
    }
    if (credential->is_cookie && !http_is_from_own_page(req->ex)) {
        api_error(req, 403, "wrong_origin", "requests with a cookie must come from this site");
    }
    (void)account_token_user(credential->token, user);
    if (!api_catch_up(req, VIEW_ACCOUNTS, user)) {
        return false;
    }
    int rc = pass_find_user(req->views, credential, &identity);
    if (rc == WEIR_EAUTH) {
        refuse_unless_stale(req, credential, user);
        return !req->answered;
    }
    if (!api_check(req, rc, "log-in")) {
        return false;
    }
    if (!token_has_scope(&identity, TOKEN_ACCOUNT)) {
        api_error(req, 403, "forbidden", "this token lacks the scope 'account'");
        return false;
    }
    if (pass_is_limited(credential)) { /* the speaker's key would outlast it */
        api_error(req, 403, PASS_REFUSAL_CODE, PASS_REFUSAL_TEXT);
        return false;
    }
    memcpy(req->who.user, identity.user.name, sizeof(req->who.user));
    return true;
}

static bool read_name(struct api_request *req, char ret_name[SHOWN_NAME_BYTES_MAX + 1])
{
    struct error err = {0};
    int rc = shown_name_parse(api_text(req, "name"), ret_name, &err);
    if (rc == WEIR_EINVAL) {
        API_MALFORMED(req, "name", "%s", err.text);
    } else if (rc == 0 && ret_name[0] == '\0') {
        API_MALFORMED(req, "name", "expected more than blanks");
    }
    return api_check(req, rc, "name");
}

static bool pass_gate(struct api_request *req, const char *name)
{
    const char *user = req->who.user;
    if (!api_catch_up(req, VIEW_CHAT, req->name) ||
        (user[0] != '\0' &&
         !shared_bans_ask_about(req, req->name, JSON_LIST(JSON_TEXT(NULL, user))))) {
        return false;
    }
    const struct gate_request request = {req->node->env, req->views, req->name, user,
                                         shared_bans_list_of(req, user)};
    struct gate_answer answer;
    const uint64_t began_ns = env_now_ns(req->node->env);
    int rc = gate_check(&request, GATE_SPEAKER, name, &answer);
    api_charge(req, began_ns);
    if (!api_check(req, rc, "channel")) {
        return false;
    }
    if (answer.verdict == VERDICT_FILTERED) {
        api_field_error(req, "name", 403, verdict_name(answer.verdict), "%s", answer.reason);
    } else if (answer.verdict != VERDICT_OK) {
        api_error(req, 403, verdict_name(answer.verdict), "%s", answer.reason);
    }
    return !req->answered;
}

/* --- Joining --- */

/* Parallel requests would all pass the checks before the first record is folded. So they take
 * turns, and a flood leaves only a few rejected records. */
static bool await_turn(struct api_request *req, uint64_t id)
{
    char subject[32];
    (void)snprintf(subject, sizeof(subject), "stage %016" PRIx64, id);
    for (unsigned i = 0; i < TURNS_MAX; i++) {
        if (!api_is_too_soon(req, subject, TURN_MS)) {
            return true;
        }
        if (!api_sleep(req, TURN_MS * UINT64_C(1000))) {
            return false;
        }
    }
    api_error_for(req, 1000, 429, "rate_limited", "too many requests at once; try again");
    return false;
}

static bool check_verdict(struct api_request *req, enum verdict verdict,
                          const struct stage_link *link)
{
    if (verdict == VERDICT_NOT_FOUND) {
        refuse_link(req);
    } else if (verdict == VERDICT_FENCED) {
        api_error(req, 403, "wrong_user", "this link is for one user; log in as that user");
    } else if (verdict == VERDICT_CLOSED) {
        stage_refuse_closed(req);
    } else if (verdict == VERDICT_LIMIT && link->joins >= STAGE_LINK_JOINS_MAX) {
        api_error(req, 403, "invalid_link", "this link is used up; ask the host for a new one");
    } else if (verdict == VERDICT_LIMIT) {
        api_error(req, 409, "waiting_max",
                  "too many people are waiting; try again later, or ask the host for a new link");
    } else if (verdict == VERDICT_RATE) {
        const int64_t wait_ms = link->period_ms + STAGE_LINK_PERIOD_MS - api_now_ms(req);
        api_error_for(req, wait_ms > 0 ? wait_ms : 1, 429, "rate_limited",
                      "this link was used too often; try again in ten minutes, or ask the host for "
                      "a new one");
    }
    return !req->answered;
}

/* What this node can refuse by itself leaves no record. It reads the link again. */
static bool may_join(struct api_request *req, struct stage_link *link)
{
    const struct stage *stage = find_link(req, link->id, link) ? stage_of_request(req) : NULL;
    return stage != NULL &&
           check_verdict(req, stage_judge_join(stage, link, req->who.user, api_now_ms(req)), link);
}

static void post_speaker(struct api_request *req)
{
    struct stage_link link;
    char name[SHOWN_NAME_BYTES_MAX + 1] = "";
    char key[STAGE_KEY_SIZE] = "";
    /* The client counts before the gate, so that it can't try out the filters without a limit. */
    if (!read_name(req, name) || !require_link(req, &link) || !identify(req) ||
        !may_join(req, &link) || !api_limit_client(req, LIMIT_STAGE_JOINS_OF_CLIENT) ||
        !pass_gate(req, name) || !await_turn(req, link.id) || !may_join(req, &link)) {
        return;
    }
    Weir__StageJoin m = WEIR__STAGE_JOIN__INIT;
    m.link = link.id;
    m.nonce = stage_new_nonce(req);
    m.name = name;
    m.user = req->who.user;
    const uint64_t explained = ACCEPT(DUPLICATE) | ACCEPT(NOT_FOUND) | ACCEPT(FENCED) |
                               ACCEPT(CLOSED) | ACCEPT(LIMIT) | ACCEPT(RATE);
    if (!stage_submit(req, "speaker", &m.base, explained) ||
        !check_verdict(req, req->verdict, &link)) {
        return;
    }
    const uint32_t id = (uint32_t)req->detail;
    if (api_check(req, stage_speaker_key_write(req->node, req->name, id, m.nonce, key), "key")) {
        api_reply(req, 201, JSON_OBJECT(JSON_INT("id", id), JSON_TEXT("key", key)));
    }
}

/* --- Leaving --- */

/* NULL also if the speaker has gone. */
static const struct speaker *find_speaker(struct api_request *req, const char *key)
{
    const struct speaker *speaker = NULL;
    const struct stage *stage = stage_of_request(req);
    if (stage == NULL) {
        return NULL;
    }
    int rc = stage_speaker_key_check(req->node, stage, key, &speaker);
    if (rc == WEIR_EAUTH) {
        api_error(req, 403, "invalid_key", "this is no key of a speaker of this stage");
    } else if (rc != WEIR_ENOTFOUND) {
        (void)api_check(req, rc, "key");
    }
    return speaker;
}

static void post_leave(struct api_request *req)
{
    const char *key = api_text(req, "key");
    if (!api_within_budget(req)) {
        return;
    }
    const struct speaker *speaker = find_speaker(req, key);
    if (speaker == NULL && api_catch_up(req, VIEW_LIFECYCLE, req->name)) {
        speaker = find_speaker(req, key);
    }
    if (speaker != NULL && await_turn(req, speaker->nonce) && find_speaker(req, key) != NULL) {
        (void)stage_remove(req, speaker);
    }
    api_reply(req, 200, JSON_OBJECT(JSON_FLAG("left", true)));
}

const struct endpoint api_stage_joining[] = {
    API_ROW("POST", STAGE_PATH "/invitation", API_ANYONE, AT_HOME, NO_PURGE, post_invitation,
            TAKES(REQUIRED("link", STRING)), "StageInvitation",
            "what the holder of a link should know before joining the stage"),
    API_ROW("POST", STAGE_PATH "/speakers", API_ANYONE, AT_HOME, NO_PURGE, post_speaker,
            TAKES(REQUIRED("link", STRING),
                  REQUIRED("name", TEXT, .min = 1, .max = SHOWN_NAME_CHARACTERS_MAX, PRINTABLE)),
            "201 SpeakerKey", "asks to join the stage, with or without an account"),
    API_ROW("POST", STAGE_PATH "/leave", API_ANYONE, AT_HOME, NO_PURGE, post_leave,
            TAKES(REQUIRED("key", STRING)), "{left: bool}", "leaves the stage, or stops waiting"),
    {0},
};
