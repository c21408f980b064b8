/* The items of the steps:
 *
 *     kind          item
 *     login_start   20 digits of the device code's hash, 8 of the address's, browser, system
 *     login_answer  "denied", or 14 digits of the approving session's id and its user's name
 *     login_use     16 random digits */
#include "nodes/api/accounts/code_request.h"

#include <assert.h>
#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>

#include "base/admission.h"
#include "nodes/api/accounts/user_code.h"
#include "views/limits/reservations.h"

#define START  "login_start"
#define ANSWER "login_answer"
#define USE    "login_use"
#define DENIED "denied"

#define SECRET_DIGITS  (SEAL_HASH_SIZE - 1)
#define NETWORK_DIGITS 8
#define DEVICE_AT      (SECRET_DIGITS + NETWORK_DIGITS)
#define ITEM_SIZE      (RESERVATION_WORD_MAX + 1)

/* A later step lasts as long as its request can. The start outlasts all of them, so a new request
 * with the same user code never finds an old answer. */
#define STEP_S  (CODE_REQUEST_LIFE_S + CODE_REQUEST_GRACE_S)
#define START_S (3 * STEP_S)

static_assert(CODE_SESSION_DIGITS + NAME_LEN_MAX <= RESERVATION_WORD_MAX, "an answer must fit");

static void hash_user_code(const struct api_request *req, const char *user_code,
                           char ret_hash[SEAL_HASH_SIZE])
{
    seal_hash(&req->api->seal, "user_code", user_code, ret_hash);
}

static void hash_device_code(const struct api_request *req, const char *device_code,
                             char ret_hash[SEAL_HASH_SIZE])
{
    seal_hash(&req->api->seal, "device_code", device_code, ret_hash);
}

/* With the subject, so that the log does not show which requests share an address. */
static void hash_network(const struct api_request *req, const char *subject,
                         char ret_hash[SEAL_HASH_SIZE])
{
    char text[SEAL_HASH_SIZE + 16];
    bool is_loopback = false;
    uint64_t address = req->ex != NULL ? address_key(http_peer(req->ex), &is_loopback) : 0;
    (void)snprintf(text, sizeof(text), "%s%016" PRIx64, subject, address);
    seal_hash(&req->api->seal, "code_network", text, ret_hash);
}

/* --- Reading --- */

/* False: the step was not taken, or the request is answered. */
static bool read_step(struct api_request *req, const char *subject, const char *kind,
                      struct reservation_place *ret_place)
{
    int rc = reservation_find(req->views, VIEW_ACCOUNTS, subject, kind, api_now_ms(req), ret_place);
    return rc != WEIR_ENOTFOUND && api_check(req, rc, "code");
}

static bool read_start(struct api_request *req, struct code_request *r)
{
    struct reservation_place place;
    char network[SEAL_HASH_SIZE];
    if (!read_step(req, r->subject, START, &place) || strlen(place.item) < DEVICE_AT + 2) {
        return false;
    }
    hash_network(req, r->subject, network);
    memcpy(r->secret_hash, place.item, SECRET_DIGITS);
    r->is_of_this_network = memcmp(place.item + SECRET_DIGITS, network, NETWORK_DIGITS) == 0;
    r->device = (struct device){place.item[DEVICE_AT], place.item[DEVICE_AT + 1]};
    r->started_ms = place.end_ms - START_S * 1000ll;
    return api_now_ms(req) < r->started_ms + STEP_S * 1000ll;
}

static enum code_state read_steps(struct api_request *req, struct code_request *r)
{
    struct reservation_place place;
    if (!read_start(req, r)) {
        return CODE_UNKNOWN;
    }
    if (read_step(req, r->subject, USE, &place)) {
        return CODE_USED;
    }
    if (!read_step(req, r->subject, ANSWER, &place)) {
        return CODE_WAITING;
    }
    if (strlen(place.item) <= CODE_SESSION_DIGITS) {
        return CODE_DENIED;
    }
    memcpy(r->session, place.item, CODE_SESSION_DIGITS);
    (void)snprintf(r->user, sizeof(r->user), "%.*s", NAME_LEN_MAX,
                   place.item + CODE_SESSION_DIGITS);
    return CODE_APPROVED;
}

bool code_request_find(struct api_request *req, const char *user_code,
                       struct code_request *ret_request)
{
    struct code_request r = {0};
    hash_user_code(req, user_code, r.subject);
    if (!api_catch_up(req, VIEW_ACCOUNTS, r.subject)) {
        return false;
    }
    r.state = read_steps(req, &r);
    if (req->answered) {
        return false;
    }
    *ret_request = r;
    return true;
}

bool code_request_has_secret(const struct api_request *req, const struct code_request *request,
                             const char *device_code)
{
    char hash[SEAL_HASH_SIZE];
    hash_device_code(req, device_code, hash);
    return sodium_memcmp(hash, request->secret_hash, SECRET_DIGITS) == 0;
}

/* --- Steps --- */

static bool take_step(struct api_request *req, const char *subject, const char *kind,
                      const char *item, uint32_t seconds)
{
    Weir__Reservation m = WEIR__RESERVATION__INIT;
    m.subject = message_text(subject);
    m.kind = message_text(kind);
    m.item = message_text(item);
    m.max = 1;
    m.seconds = seconds;
    return api_submit(req, "code", VIEW_ACCOUNTS, subject, &m.base, ACCEPT(LIMIT));
}

bool code_request_start(struct api_request *req, const char *device_code)
{
    char user_code[USER_CODE_SIZE], item[ITEM_SIZE];
    char subject[SEAL_HASH_SIZE], secret[SEAL_HASH_SIZE], network[SEAL_HASH_SIZE];
    const struct device device = device_of_agent(api_header(req, "user-agent"));
    user_code_of(device_code, user_code);
    hash_user_code(req, user_code, subject);
    hash_device_code(req, device_code, secret);
    hash_network(req, subject, network);
    (void)snprintf(item, sizeof(item), "%s%.*s%c%c", secret, NETWORK_DIGITS, network,
                   device.browser, device.system);
    return take_step(req, subject, START, item, START_S);
}

bool code_request_answer(struct api_request *req, const struct code_request *request, bool approves)
{
    char id[ACCOUNT_TOKEN_ID_SIZE], approval[ITEM_SIZE];
    account_token_id(req->who.token, id);
    (void)snprintf(approval, sizeof(approval), "%.*s%s", CODE_SESSION_DIGITS, id, req->who.user);
    return take_step(req, request->subject, ANSWER, approves ? approval : DENIED, STEP_S);
}

bool code_request_use(struct api_request *req, const struct code_request *request)
{
    char item[ITEM_SIZE];
    (void)snprintf(item, sizeof(item), "%016" PRIx64, env_random_u64(req->node->env));
    return take_step(req, request->subject, USE, item, STEP_S);
}
