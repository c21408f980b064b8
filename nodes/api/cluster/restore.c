/* The stages of a restored cluster (views/accounts/restored.h), for `weir restore --finish`.
 *
 * Stripe does not repeat the events that the original has acknowledged after the backup's end. It
 * lists them newest first, and a refund can't be booked before its payment. So the command collects
 * the pages, and hands the events back in order. */
#include <inttypes.h>
#include <string.h>

#include "base/logging.h"
#include "nodes/api/homes.h"
#include "nodes/api/payments/stopper.h"
#include "nodes/api/payments/stripe_events.h"
#include "nodes/runtime/json/build.h"
#include "views/accounts/restored.h"

/* Stripe delivers an event up to three days after it has made it. */
#define DELIVERY_S (3 * 86400 + 3600)

static bool read_state(struct api_request *req, Weir__RestoreState *ret_state)
{
    return api_check(req, accounts_restore_state(req->views, ret_state), "restore");
}

static void get_state(struct api_request *req)
{
    Weir__RestoreState s;
    if (!read_state(req, &s)) {
        return;
    }
    if (s.stage == RESTORE_NONE) {
        api_reply(req, 200, JSON_OBJECT(JSON_TEXT("stage", restore_stage_name(RESTORE_NONE))));
        return;
    }
    api_reply(req, 200,
              JSON_OBJECT(JSON_TEXT("stage", restore_stage_name(s.stage)),
                          JSON_INT("restored_ms", s.restored_ms),
                          JSON_INT("backup_end_ms", s.backup_end_ms),
                          JSON_INT("backup_age_ms", api_now_ms(req) - s.backup_end_ms),
                          JSON_INT("time_ms", s.time_ms != 0 ? s.time_ms : s.backup_end_ms),
                          JSON_TAKE("original", json_sprintf("%016" PRIx64, s.original)),
                          JSON_FLAG("fetches_payments", stripe_is_provider(req->api))));
}

static bool require_secret(struct api_request *req)
{
    if (req->who.user[0] != '\0') {
        api_error(req, 403, "forbidden", "this needs the cluster secret: weir restore --finish");
    }
    return !req->answered;
}

static void post_stage(struct api_request *req)
{
    Weir__RestoreState m = WEIR__RESTORE_STATE__INIT;
    bool is_last = strcmp(api_text(req, "stage"), restore_stage_name(RESTORE_FINISHED)) == 0;
    m.stage = is_last ? RESTORE_FINISHED : RESTORE_CONFIRMED;
    if (require_secret(req) &&
        api_require_rules(req, VIEW_ACCOUNTS, RESTORE_STATE_KEY, RESTORE_RULES) &&
        api_submit(req, "restore", VIEW_ACCOUNTS, RESTORE_STATE_KEY, &m.base, ACCEPT(DUPLICATE))) {
        get_state(req);
    }
}

/* --- Payments --- */

static bool require_fetching(struct api_request *req, Weir__RestoreState *ret_state)
{
    if (!require_secret(req) || !read_state(req, ret_state) || !payments_require_no_hold(req)) {
        return false;
    }
    if (!stripe_is_provider(req->api)) {
        api_error(req, 409, "provider", "payments.provider is not stripe on this node");
    } else if (ret_state->stage == RESTORE_NONE) {
        api_error(req, 409, "not_restored", "this cluster was not restored from a backup");
    }
    return !req->answered;
}

static void reply_events(struct api_request *req, const json_t *page)
{
    json_t *events = json_object_get(page, "data");
    api_reply(req, 200,
              JSON_OBJECT(JSON_SHARE("events", events),
                          JSON_FLAG("more", json_is_true(json_object_get(page, "has_more")))));
}

static void get_events(struct api_request *req)
{
    Weir__RestoreState s;
    const char *given = api_query_text(req, "after"), *after = given != NULL ? given : "";
    if (after[strspn(after, STRIPE_ID_LETTERS)] != '\0') {
        api_refuse(req, "after", "invalid", "after: the id of an event was expected");
    }
    if (!require_fetching(req, &s)) {
        return;
    }
    const json_t *page = stripe_list_events(req, s.backup_end_ms / 1000 - DELIVERY_S, after);
    if (page != NULL) {
        reply_events(req, page);
    }
}

static bool delete_payer(struct api_request *req, char *name)
{
    Weir__UserDelete m = WEIR__USER_DELETE__INIT;
    m.user = name;
    m.by = api_author(req);
    log_warn("restore_name_reserved", "user=%s", name);
    return api_submit(req, "account", VIEW_ACCOUNTS, name, &m.base, ACCEPT(NOT_FOUND));
}

/* The payer may have signed up after the backup's end. Nobody must inherit the payment. */
static bool reserve_payer(struct api_request *req, char *name)
{
    struct account_user known;
    Weir__UserCreate m = WEIR__USER_CREATE__INIT;
    m.name = m.display_name = name;
    if (name[0] == '\0' || accounts_user(req->views, name, &known) != WEIR_ENOTFOUND) {
        return true;
    }
    if (!api_submit(req, "account", VIEW_ACCOUNTS, name, &m.base, ACCEPT(EXISTS))) {
        return false;
    }
    return req->verdict != VERDICT_OK || delete_payer(req, name);
}

static bool close_channel(struct api_request *req, char *name)
{
    Weir__ChannelClose m = WEIR__CHANNEL_CLOSE__INIT;
    m.name = name;
    log_warn("restore_name_reserved", "channel=%s", name);
    return api_submit(req, "channel", VIEW_ACCOUNTS, name, &m.base, 0);
}

/* The same for its channel. Its owner is unknown. */
static bool reserve_channel(struct api_request *req, char *name)
{
    struct account_channel known;
    Weir__ChannelCreate m = WEIR__CHANNEL_CREATE__INIT;
    m.name = m.owner = name;
    if (name[0] == '\0' || accounts_channel(req->views, name, &known) != WEIR_ENOTFOUND) {
        return true;
    }
    if (!api_submit(req, "channel", VIEW_ACCOUNTS, name, &m.base, ACCEPT(EXISTS))) {
        return false;
    }
    return req->verdict != VERDICT_OK || close_channel(req, name);
}

static void post_event(struct api_request *req)
{
    Weir__RestoreState s;
    if (!require_fetching(req, &s)) {
        return;
    }
    struct stripe_event *e = stripe_book_event(req, &home_restored_event);
    if (e == NULL || !reserve_payer(req, e->order.user) ||
        !reserve_channel(req, e->order.channel)) {
        return;
    }
    /* A plan that the booking has stopped already is stopped twice, which the provider allows. */
    if (plan_standing(req->views, e->order.channel, e->order.user) == ACCOUNT_CLOSED) {
        stripe_stop_unwanted_plan(req, e);
    }
}

const struct api_home_step home_restored_event = {.name = "restored_event",
                                                  .run = post_event,
                                                  .freshness = FRESH_ACCOUNTS,
                                                  .is_slow = true,
                                                  .calls_provider = true};

const struct endpoint api_restore[] = {
    API_ROW("GET", "/api/admin/restore", API_OPERATOR, AT_ANY, UNCACHED, get_state, NULL,
            "RestoreState", "whether the cluster was restored from a backup, and is on hold"),
    API_ROW("POST", "/api/admin/restore", API_OPERATOR, AT_ANY, NO_PURGE, post_stage,
            TAKES(REQUIRED("stage", STRING, ONE_OF("confirmed", "finished"), .code = "invalid")),
            "RestoreState", "ends the hold, or the restore; only with the cluster secret"),
    API_ROW("GET", "/api/admin/restore/payments", API_OPERATOR, AT_ANY, UNCACHED, get_events,
            TAKES(OPTIONAL("after", STRING, .max = STRIPE_ID_MAX, .code = "invalid")),
            "{events: object[], more: bool}",
            "a page of Stripe's events since the backup; only with the cluster secret"),
    API_ROW("POST", "/api/admin/restore/payments", API_OPERATOR, AT_CHOSEN, NO_PURGE, post_event,
            TAKES(SMALL_FILE("an event of Stripe", "*/*")), "{received: bool}",
            "books an event of Stripe after a restore; only with the cluster secret"),
    {0},
};
