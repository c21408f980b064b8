#include "nodes/api/limits.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "base/admission.h"
#include "nodes/homes/homes.h"
#include "nodes/services/forwarding/forward.h"
#include "views/limits/reservations.h"
#include "views/upload/sources.h"

#define HOUR_S    3600
#define VISIBLE_S 60 /* by then, every node that answers knows a new thing */
#define KEY_SIZE  (2 * (RESERVATION_WORD_MAX + 1))

static const struct {
    const char *kind;      /* stored */
    uint32_t max, seconds; /* 0: a number of things */
    const char *code, *what;
} limits[] = {
    [LIMIT_REPORTS] = {"reports", 20, HOUR_S, NULL, "reports an hour"},
    [LIMIT_REPORTS_OF_CLIENT] = {"client_reports", 5, HOUR_S, NULL,
                                 "reports an hour from one network address"},
    [LIMIT_REPORTS_OF_VISITORS] = {"visitor_reports", 60, HOUR_S, NULL,
                                   "reports an hour from all visitors without an account"},
    [LIMIT_CODES] = {"codes", 20, HOUR_S / 4, NULL, "codes in 15 minutes"},
    [LIMIT_RECOVERY_USES] = {"recovery_uses", 1, 365 * 24 * HOUR_S, "wrong_code",
                             "use of a recovery code"},
    [LIMIT_CONFIRMATIONS] = {"confirmations", 5, HOUR_S, NULL, "confirmation mails an hour"},
    [LIMIT_CONFIRMATIONS_TO] = {"confirmations_to", 5, 24 * HOUR_S, NULL,
                                "confirmation mails a day to one address"},
    [LIMIT_RESETS_TO] = {"resets_to", 5, HOUR_S, NULL, "links an hour to one address"},
    [LIMIT_MAILS_OF_CLIENT] = {"client_mails", 100, HOUR_S, NULL,
                               "mails an hour from one network address"},
    [LIMIT_SIGNUPS_OF_CLIENT] = {"client_signups", 100, HOUR_S, NULL,
                                 "sign-ups an hour from one network address"},
    [LIMIT_INVITED_OF_CLIENT] = {"client_invited", 250, HOUR_S / 12, NULL,
                                 "invited sign-ups in five minutes from one network address"},
    [LIMIT_PURCHASES] = {"purchases", 120, HOUR_S, NULL, "purchases an hour"},
    [LIMIT_PICTURES] = {"pictures", 240, HOUR_S, NULL, "pictures an hour"},
    [LIMIT_PICTURE_REMOVALS] = {"picture_removals", 240, HOUR_S, NULL,
                                "removals of pictures an hour"},
    [LIMIT_SHOWN_NAMES] = {"shown_names", 20, HOUR_S, NULL, "changes of the name an hour"},
    [LIMIT_ADDRESSES] = {"addresses", 3, 365 * 24 * HOUR_S, "addresses_max",
                         "new addresses a year"},
    [LIMIT_CHANNEL_CHANGES] = {"channel_changes", 120, HOUR_S / 6, NULL,
                               "changes of channels in ten minutes"},
    [LIMIT_UPLOADS] = {"uploads", 240, HOUR_S / 6, NULL, "new uploads in ten minutes"},
    [LIMIT_IMPORTS] = {"imports", 250, HOUR_S, NULL, "imported videos an hour"},
    [LIMIT_IMPORT_STEPS] = {"import_steps", 250, HOUR_S, NULL,
                            "thumbnails, captions and other steps of imports an hour"},
    [LIMIT_VIDEO_EDITS] = {"video_edits", 240, HOUR_S / 12, NULL,
                           "changes of videos and collections in five minutes"},
    [LIMIT_BULK_CHANGES] = {"bulk_changes", 60, HOUR_S, NULL,
                            "changes of more than ten videos an hour"},
    [LIMIT_FOLLOWS] = {"follows", 240, HOUR_S / 6, NULL, "new follows in ten minutes"},
    [LIMIT_UNFOLLOWS] = {"unfollows", 240, HOUR_S / 6, NULL, "unfollows in ten minutes"},
    [LIMIT_POSITIONS] = {"positions", 240, HOUR_S / 6, NULL, "watch positions in ten minutes"},
    [LIMIT_RIGHTS] = {"rights", 240, HOUR_S / 6, NULL, "new tokens and roles in ten minutes"},
    [LIMIT_WATCH_PASSWORDS] = {"watch_passwords", 250, HOUR_S / 6, NULL,
                               "passwords in ten minutes from one network address"},
    [LIMIT_NEW_REMINDERS] = {"new_reminders", 120, HOUR_S, NULL, "new reminders an hour"},
    [LIMIT_EXPORTS] = {"exports", 20, HOUR_S, NULL, "exports an hour"},
    [LIMIT_PAID_LISTS] = {"paid_lists", 60, HOUR_S, NULL, "lists of tips and gifts an hour"},
    [LIMIT_CHANNELS] = {"channels", 0, 0, "limit", "channels; an operator can create more"},
    [LIMIT_DEVICES] = {"devices", 0, 0, "limit", "devices; remove one first"},
    [LIMIT_TARGETS] = {"targets", 0, 0, "targets_max", "targets"},
    [LIMIT_EVENTS] = {"events", 0, 0, "limit", "events; delete one first"},
    [LIMIT_EVENT_MOVES] = {"event_moves", 10, HOUR_S, NULL, "moves of an event an hour"},
    [LIMIT_REMINDERS] = {"reminders", 0, 0, "limit", "reminders; cancel one first"},
    [LIMIT_WEBHOOKS] = {"webhooks", 0, 0, "limit", "webhooks; remove one first"},
    [LIMIT_WEBHOOK_REQUESTS] = {"webhook_requests", 60, HOUR_S / 6, NULL,
                                "new webhooks, tests and repeats in ten minutes"},
    [LIMIT_GROUP_CHANGES] = {"group_changes", 240, HOUR_S / 6, NULL,
                             "changes of groups in ten minutes"},
    [LIMIT_TIES] = {"ties", 240, HOUR_S / 6, NULL, "answers to invitations in ten minutes"},
    [LIMIT_LOGIN_CODES] = {"login_codes", 250, HOUR_S / 60, NULL,
                           "log-in codes a minute for all visitors"},
    [LIMIT_LOGIN_CODES_OF_CLIENT] = {"client_login_codes", 30, HOUR_S / 6, NULL,
                                     "log-in codes in ten minutes for one network address"},
    [LIMIT_CODE_GUESSES] = {"code_guesses", 20, HOUR_S / 4, NULL,
                            "requests with a device's code in 15 minutes"},
    [LIMIT_CODE_GUESSES_OF_CLIENT] = {"client_code_guesses", 100, HOUR_S / 4, NULL,
                                      "requests with a device's code in 15 minutes from one "
                                      "network address"},
    [LIMIT_STAGE_CHANGES] = {"stage_changes", 240, HOUR_S / 12, NULL,
                             "changes of stages in five minutes"},
    [LIMIT_STAGE_INVITATIONS] = {"stage_invitations", 30, HOUR_S, NULL,
                                 "invitations to a stage an hour"},
    [LIMIT_STAGE_INVITATIONS_TO] = {"stage_invitations_to", 5, 24 * HOUR_S, NULL,
                                    "invitations a day from one channel to one user"},
    [LIMIT_STAGE_JOINS_OF_CLIENT] = {"client_stage_joins", 15, HOUR_S / 6, NULL,
                                     "requests to join a stage in ten minutes from one network "
                                     "address"},
};

/* The rates of a user, which only the homes of their subject count. That can double one during a
 * failure, so the guesses of a second factor are not among them. */
static const bool divided[sizeof(limits) / sizeof(limits[0])] = {
    [LIMIT_REPORTS] = true,       [LIMIT_CONFIRMATIONS] = true,
    [LIMIT_PURCHASES] = true,     [LIMIT_PICTURES] = true,
    [LIMIT_SHOWN_NAMES] = true,   [LIMIT_CHANNEL_CHANGES] = true,
    [LIMIT_FOLLOWS] = true,       [LIMIT_RIGHTS] = true,
    [LIMIT_NEW_REMINDERS] = true, [LIMIT_EXPORTS] = true,
    [LIMIT_PAID_LISTS] = true,    [LIMIT_WEBHOOK_REQUESTS] = true,
    [LIMIT_UNFOLLOWS] = true,     [LIMIT_PICTURE_REMOVALS] = true,
    [LIMIT_GROUP_CHANGES] = true, [LIMIT_UPLOADS] = true,
    [LIMIT_VIDEO_EDITS] = true,   [LIMIT_BULK_CHANGES] = true,
    [LIMIT_POSITIONS] = true,     [LIMIT_TIES] = true,
    [LIMIT_IMPORTS] = true,       [LIMIT_IMPORT_STEPS] = true,
    [LIMIT_STAGE_CHANGES] = true,
};

/* A subject has at most RESERVATIONS_MAX places. A higher rate has several shares of `max` places,
 * and each request takes a random one. So its refusals begin at about nine tenths of the sum. */
static const uint8_t shares[sizeof(limits) / sizeof(limits[0])] = {
    [LIMIT_IMPORTS] = 16,
    [LIMIT_IMPORT_STEPS] = 32,
};

struct reservation {
    struct view_submit submit;
    enum api_limit limit;
    enum view_topic topic;
    Weir__Reservation m; /* its list `present` is valid only during the first submission */
    char subject[SEAL_HASH_SIZE];
    char item[];
};

static void refuse(struct api_request *req, enum api_limit limit, uint32_t max, int64_t wait_ms)
{
    req->over_limit = true;
    if (req->tolerant) {
        return;
    }
    if (limits[limit].code != NULL) {
        api_error(req, 409, limits[limit].code, "at most %u %s", max, limits[limit].what);
    } else {
        api_error_for(req, wait_ms, 429, "rate_limited",
                      "at most %u %s; try again in %" PRId64 " min", max * MAX(shares[limit], 1U),
                      limits[limit].what, wait_ms / 60000 + 1);
    }
}

/* --- Most nodes lack the places of a divided rate, so they remember its refusals --- */

static const char *refusal_key(const Weir__Reservation *m, char ret_key[KEY_SIZE])
{
    (void)snprintf(ret_key, KEY_SIZE, "%s %s", m->subject, m->kind);
    return ret_key;
}

static uint64_t steady_ms(const struct api_request *req)
{
    return env_now_ns(req->node->env) / 1000000;
}

static void remember_refusal(struct api_request *req, const Weir__Reservation *m, int64_t wait_ms)
{
    char key[KEY_SIZE];
    memo_put(&req->api->refusals, refusal_key(m, key), "", steady_ms(req), (uint64_t)wait_ms);
}

static int64_t known_wait_ms(const struct api_request *req, enum view_topic topic,
                             const Weir__Reservation *m)
{
    char key[KEY_SIZE];
    uint64_t wait_ms = 0;
    if (memo_get(&req->api->refusals, refusal_key(m, key), steady_ms(req), &wait_ms) != NULL) {
        return (int64_t)wait_ms;
    }
    return reservation_wait_ms(req->views, topic, m, api_now_ms(req));
}

/* --- Reserving --- */

static void submit_reservation(struct reservation *r);

/* If the subject's homes can't decide, `accounts` does. Their failure then stops no request. */
static void on_reserved(struct view_submit *submit, int status, enum verdict verdict)
{
    struct reservation *r = container_of(submit, struct reservation, submit);
    struct api_request *req = submit->data;
    if (r->topic != VIEW_ACCOUNTS && !req->api->stopping &&
        (status != 0 || verdict == VERDICT_MALFORMED)) {
        r->topic = VIEW_ACCOUNTS;
        submit_reservation(r);
        return;
    }
    if (status == 0 && verdict == VERDICT_LIMIT && divided[r->limit]) {
        remember_refusal(req, &r->m, submit->detail);
    }
    if (status != 0 && req->tolerant) {
        req->over_limit = true;
    } else if (api_check(req, status, "log") && verdict != VERDICT_OK) {
        refuse(req, r->limit, r->m.max, submit->detail);
    }
    api_resume(req);
}

static void submit_reservation(struct reservation *r)
{
    const struct api_request *req = r->submit.data;
    int rc =
        views_submit_message(req->views, r->topic, r->subject, &r->m.base, &r->submit, on_reserved);
    if (rc != 0) {
        on_reserved(&r->submit, rc, VERDICT_OK);
    }
}

/* A verdict of homes that are down would be awaited for seconds. */
static enum view_topic topic_of(const struct api_request *req, enum api_limit limit,
                                const char *hash)
{
    bool is_divided = divided[limit] &&
                      views_support(req->views, VIEW_LIFECYCLE, hash, RESERVATION_DIVIDED_RULES) &&
                      home_is_running(req->node, homes_partition(req->node->homes, hash));
    return is_divided ? VIEW_LIFECYCLE : VIEW_ACCOUNTS;
}

/* What this node can refuse by itself leaves no record. */
static void reserve(struct api_request *req, enum api_limit limit, const char *subject,
                    Weir__Reservation m)
{
    char hash[SEAL_HASH_SIZE];
    bool has_secret = req->who.role == ACCOUNT_OPERATOR && req->who.user[0] == '\0';
    assert(!divided[limit] || m.n_present == 0);
    seal_hash(&req->api->seal, "limit", subject, hash);
    m.subject = hash;
    m.kind = message_text(limits[limit].kind);
    if ((has_secret && m.seconds != 0) ||
        !views_support(req->views, VIEW_ACCOUNTS, hash, RESERVATION_RULES)) {
        return;
    }
    enum view_topic topic = topic_of(req, limit, hash);
    int64_t wait_ms = known_wait_ms(req, topic, &m);
    if (wait_ms > 0 && limits[limit].code == NULL) {
        refuse(req, limit, m.max, wait_ms);
        return;
    }
    struct reservation *r = api_alloc(req, sizeof(*r) + strlen(m.item) + 1);
    if (r == NULL || !api_wait(req)) {
        return;
    }
    *r = (struct reservation){.submit.data = req, .limit = limit, .topic = topic, .m = m};
    r->m.subject = memcpy(r->subject, hash, sizeof(hash));
    r->m.item = memcpy(r->item, m.item, strlen(m.item) + 1);
    submit_reservation(r);
}

void api_start_limit_rate(struct api_request *req, enum api_limit limit, const char *subject,
                          const char *item)
{
    char random[17], share[NAME_LEN_MAX + sizeof(" 255")];
    Weir__Reservation m = WEIR__RESERVATION__INIT;
    (void)snprintf(random, sizeof(random), "%016" PRIx64, env_random_u64(req->node->env));
    m.item = message_text(item != NULL ? item : random);
    assert(limits[limit].max <= RESERVATIONS_MAX); /* else the fold refuses every record */
    m.max = limits[limit].max;
    m.seconds = limits[limit].seconds;
    if (shares[limit] != 0) {
        assert(item == NULL && strlen(subject) <= NAME_LEN_MAX);
        (void)snprintf(share, sizeof(share), "%s %" PRIu64, subject,
                       env_random_u64(req->node->env) % shares[limit]);
        subject = share;
    }
    reserve(req, limit, subject, m);
}

bool api_limit_rate(struct api_request *req, enum api_limit limit, const char *subject,
                    const char *item)
{
    api_start_limit_rate(req, limit, subject, item);
    return api_await(req, "limit");
}

bool api_limit_peek(struct api_request *req, enum api_limit limit, const char *subject)
{
    char hash[SEAL_HASH_SIZE];
    Weir__Reservation m = WEIR__RESERVATION__INIT;
    seal_hash(&req->api->seal, "limit", subject, hash);
    m.subject = hash;
    m.kind = message_text(limits[limit].kind);
    m.item = message_text("new");
    m.max = limits[limit].max;
    m.seconds = limits[limit].seconds;
    int64_t wait_ms = known_wait_ms(req, topic_of(req, limit, hash), &m);
    if (wait_ms > 0) {
        refuse(req, limit, m.max, wait_ms);
    }
    return !req->answered;
}

void api_start_limit_client(struct api_request *req, enum api_limit limit)
{
    char key[17];
    bool loopback = true;
    uint64_t address = req->ex != NULL ? address_key(http_peer(req->ex), &loopback) : 0;
    (void)snprintf(key, sizeof(key), "%016" PRIx64, address);
    if (req->ex == NULL) { /* else a disconnect would avoid the limit */
        refuse(req, limit, limits[limit].max, 0);
    } else if (!loopback) {
        api_start_limit_rate(req, limit, key, NULL);
    }
}

bool api_limit_client(struct api_request *req, enum api_limit limit)
{
    api_start_limit_client(req, limit);
    return api_await(req, "limit");
}

bool api_limit_count(struct api_request *req, enum api_limit limit, const char *subject,
                     const char *item, const json_t *present, uint32_t max)
{
    char *names[RESERVATIONS_MAX];
    Weir__Reservation m = WEIR__RESERVATION__INIT;
    if (json_array_size(present) >= max) {
        refuse(req, limit, max, 0);
        return api_await(req, "limit");
    }
    assert(max <= RESERVATIONS_MAX);
    for (; m.n_present < json_array_size(present); m.n_present++) {
        const json_t *thing = json_array_get(present, m.n_present);
        names[m.n_present] = message_text(
            json_string_value(json_is_object(thing) ? json_object_get(thing, "id") : thing));
    }
    m.present = names;
    m.item = message_text(item);
    m.max = max;
    m.seconds = VISIBLE_S;
    reserve(req, limit, subject, m);
    return api_await(req, "limit");
}

void api_start_limit_release(struct api_request *req, enum api_limit limit, const char *subject,
                             const char *item)
{
    Weir__Reservation m = WEIR__RESERVATION__INIT;
    m.item = message_text(item);
    reserve(req, limit, subject, m);
}

bool api_is_too_soon(struct api_request *req, const char *subject, uint64_t pause_ms)
{
    char key[KEY_SIZE];
    (void)snprintf(key, sizeof(key), "%s pause", subject);
    if (memo_get(&req->api->refusals, key, steady_ms(req), NULL) != NULL) {
        return true;
    }
    memo_put(&req->api->refusals, key, "", steady_ms(req), pause_ms);
    return false;
}

bool api_is_import_step(const struct api_request *req)
{
    return req->endpoint->is_import_step &&
           upload_source_is_known(req->views, req->name, node_id_parse(req->id));
}

void api_limit_endpoint(struct api_request *req)
{
    if (api_is_import_step(req)) {
        api_limit_rate(req, LIMIT_IMPORT_STEPS, req->who.user, NULL);
    } else if (req->endpoint->limit != LIMIT_NONE) {
        api_limit_rate(req, req->endpoint->limit, req->who.user, NULL);
    }
}
