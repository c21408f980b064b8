/* A chat message from a script. A home's chat gateway runs it as a `send` of the WebSocket
 * (nodes/chat/http/post.h). This file only translates the request and its answer. */
#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#include "net/json/grow.h"
#include "net/json/text.h"
#include "nodes/api/request.h"
#include "nodes/runtime/json/build.h"
#include "nodes/runtime/json/members.h"
#include "nodes/runtime/token_scope.h"
#include "nodes/runtime/url_parts.h"
#include "nodes/site/secrets/pass.h"
#include "proto/calls/chat.pb-c.h"
#include "views/chat/chat.h"

#define NONCE_BYTES 16 /* of one that is made here */

/* A key that is too long for a nonce is replaced by its hash. Without a key, a random nonce lets
 * the call go on to another home. */
static json_t *nonce_of(struct api_request *req)
{
    uint8_t bytes[NONCE_BYTES];
    char hex[2 * NONCE_BYTES + 1];
    const char *given = api_text(req, "nonce"), *key = api_header(req, "idempotency-key");
    size_t len = key != NULL ? strlen(key) : 0;
    if (given[0] != '\0') {
        return json_string(given);
    }
    if (len > 2 && key[0] == '"' && key[len - 1] == '"') {
        key++;
        len -= 2;
    }
    json_t *nonce = len > 0 && len <= CHAT_NONCE_MAX ? json_stringn(key, len) : NULL;
    if (nonce != NULL) {
        return nonce;
    }
    if (len > 0) {
        (void)crypto_generichash(bytes, sizeof(bytes), (const uint8_t *)key, len, NULL, 0);
    } else {
        env_random(req->node->env, bytes, sizeof(bytes));
    }
    return json_string(sodium_bin2hex(hex, sizeof(hex), bytes, sizeof(bytes)));
}

/* The members of `send`. They belong to the request. NULL: it was answered. */
static json_t *read_message(struct api_request *req)
{
    const char *text = api_text(req, "text"), *style = api_text(req, "style");
    json_t *ticket = json_string(api_query(req, WATCH_TICKET_PARAMETER));
    json_t *send = JSON_OBJECT(JSON_TEXT("text", text), JSON_TEXT("style", style),
                               JSON_TAKE("nonce", nonce_of(req)));
    if (api_has(req, "reply_to")) {
        send = json_with_field(send, "reply_to", json_integer(api_number64(req, "reply_to", 0)));
    }
    if (ticket != NULL) {
        send = json_with_field(send, WATCH_TICKET_PARAMETER, ticket);
    }
    send = api_own_json(req, send);
    return req->answered ? NULL : send;
}

static int status_of(const char *code)
{
    static const struct {
        const char *code;
        int status;
    } statuses[] = {
        {"bad_request", 400},     {"bad_text", 400},  {"bad_token", 401}, {"room_not_found", 404},
        {"not_found", 404},       {"held", 409},      {"limit", 409},     {"nonce_used", 409},
        {"rate_limited", 429},    {"slow_mode", 429}, {"busy", 503},      {"unavailable", 503},
        {"unknown_outcome", 503},
    };
    for (size_t i = 0; i < sizeof(statuses) / sizeof(statuses[0]); i++) {
        if (strcmp(statuses[i].code, code) == 0) {
            return statuses[i].status;
        }
    }
    return 403; /* the room forbids it */
}

/* The error keeps its other members. `retry_ms` becomes Retry-After. */
static void reply_error(struct api_request *req, json_t *error)
{
    const char *code = member_text(error, "code");
    json_t *body = json_with_field(json_copy(error), "error", json_string(code));
    (void)json_object_del(body, "type");
    (void)json_object_del(body, "code");
    api_reply(req, status_of(code), body);
}

static void reply_answer(struct api_request *req, const Weir__ChatSendReply *reply)
{
    json_t *answer = api_own_json(req, json_loads(reply->json, 0, NULL));
    if (answer == NULL) {
        return;
    }
    if (strcmp(member_text(answer, "type"), "ack") != 0) {
        reply_error(req, answer);
        return;
    }
    const int64_t offset = json_integer_value(json_object_get(answer, "offset"));
    api_reply(req, 200,
              JSON_OBJECT(JSON_TEXT("room", req->name),
                          JSON_TEXT("nonce", member_text(answer, "nonce")),
                          JSON_INT("offset", offset)));
}

static void reply_failure(struct api_request *req, int rc, const json_t *send)
{
    bool was_not_sent = rc == CALL_NOT_SERVED;
    const char *message = was_not_sent ? "no home of this room takes messages over HTTP now"
                                       : "no answer; sending it again with this nonce is safe";
    json_t *error = api_own_json(
        req,
        JSON_OBJECT(JSON_TEXT("code", was_not_sent ? "unavailable" : "unknown_outcome"),
                    JSON_TEXT("message", message), JSON_TEXT("nonce", member_text(send, "nonce"))));
    if (error != NULL) {
        reply_error(req, error);
    }
}

static void post_message(struct api_request *req)
{
    Weir__ChatSendRequest m = WEIR__CHAT_SEND_REQUEST__INIT;
    struct api_called called;
    struct pass *credential = api_alloc(req, sizeof(*credential));
    const json_t *send = read_message(req);
    if (send == NULL || req->ex == NULL) {
        return;
    }
    if (req->who.user[0] == '\0' || !api_credential(req, credential)) {
        api_error(req, 403, "forbidden", "a message needs its author's token, not the secret");
        return;
    }
    m.room = req->name;
    m.token = credential->token;
    m.peer = message_text(http_peer(req->ex));
    m.json = api_own(req, json_to_text(send, JSON_COMPACT), free);
    if (m.json == NULL || !api_call(req, NULL, &m.base, &called)) {
        return;
    }
    if (called.rc != 0) {
        reply_failure(req, called.rc, send);
    } else {
        reply_answer(req, called.reply);
    }
}

const struct endpoint api_chat_send[] = {
    API_ROW(
        "POST", "/api/channels/NAME/chat", API_USER, AT_HOME, NO_PURGE, post_message,
        TAKES(REQUIRED("text", TEXT, .min = 1, .max = CHAT_TEXT_CODEPOINTS_MAX, .code = "bad_text"),
              OPTIONAL("nonce", STRING, .max = CHAT_NONCE_MAX, PRINTABLE, .code = "bad_request"),
              OPTIONAL("reply_to", INTEGER, .max = INT64_MAX, .code = "bad_request"),
              OPTIONAL("style", STRING, ONE_OF("action", "announcement"), .code = "bad_request")),
        "PostedMessage", "posts a chat message", .catch_up = WITH_ACCOUNTS, .pass = true,
        .detects_repeats = true, .scopes = ONLY_SCOPES("chat")),
    {0},
};
