/* Deletes channels. A deleted channel is in the trash first, where it is treated as suspended. A
 * job erases it when its time ends. The fold decides between that and a restoring request. */
#include "views/accounts/trash.h"

#include "nodes/api/channels/channels.h"
#include "nodes/api/jobs.h"
#include "nodes/api/list.h"
#include "nodes/api/ownership/owned.h"
#include "nodes/api/staff/staff.h"
#include "nodes/runtime/conventions.h"
#include "nodes/runtime/json/build.h"
#include "nodes/site/site_limits.h"

#define FINISH_AFTER_MS 30000 /* by then, most requests without a failure have ended */

static bool submit_step(struct api_request *req, Weir__ChannelTrash__Step step, int64_t until_ms,
                        uint64_t accepted)
{
    Weir__ChannelTrash m = WEIR__CHANNEL_TRASH__INIT;
    m.name = req->name;
    m.step = step;
    m.until_ms = until_ms;
    return api_submit(req, "channel", VIEW_ACCOUNTS, req->name, &m.base, accepted);
}

static bool has_trash(const struct api_request *req)
{
    return views_support(req->views, VIEW_ACCOUNTS, req->name, VIEW_RULES_9) &&
           views_support(req->views, VIEW_LIFECYCLE, req->name, VIEW_RULES_9);
}

/* --- Erasing --- */

/* The job comes first, so that an erasure that has begun is always finished. */
bool channel_begin_erasure(struct api_request *req)
{
    if (!has_trash(req)) {
        return !req->answered;
    }
    return api_job_request(req, &job_erase_channel, req->name, (uint64_t)api_now_ms(req),
                           FINISH_AFTER_MS) &&
           submit_step(req, WEIR__CHANNEL_TRASH__STEP__ERASE, 0, ACCEPT(CLOSED));
}

static void erase_now(struct api_request *req)
{
    if (staff_record(req, "erase_channel", "", req->name, "") && channel_begin_erasure(req) &&
        owned_erase_channel(req)) {
        api_reply(req, 200, JSON_OBJECT(JSON_TEXT("deleted", req->name)));
    }
}

/* A channel that was restored, or deleted again later, is left alone. */
static void expire(struct api_request *req)
{
    struct account_channel ch;
    if (!submit_step(req, WEIR__CHANNEL_TRASH__STEP__EXPIRE, (int64_t)req->task->id,
                     ACCEPT(FENCED) | ACCEPT(CLOSED) | ACCEPT(NOT_FOUND))) {
        return;
    }
    int rc = accounts_channel(req->views, req->name, &ch);
    if (rc == WEIR_ENOTFOUND || !api_check(req, rc, "channel")) {
        return;
    }
    if (ch.erasing) {
        owned_erase_channel(req);
    } else if (ch.closed) {
        owned_sweep_channel(req);
    }
}

const struct api_job job_erase_channel = {.kind = TASK_ERASE_CHANNEL, .run = expire};

/* --- Into the trash, and out of it --- */

static json_t *trashed_json(const struct trashed_channel *t)
{
    return JSON_OBJECT(JSON_TEXT("channel", t->channel.name), JSON_TEXT("owner", t->channel.owner),
                       JSON_TEXT("title", t->channel.title), JSON_INT("deleted_ms", t->since_ms),
                       JSON_INT("until_ms", t->until_ms), JSON_FLAG("erasing", t->channel.erasing));
}

static void reply_trashed(struct api_request *req)
{
    struct trashed_channel t;
    json_t *answer = JSON_OBJECT(JSON_TEXT("deleted", req->name));
    if (accounts_trashed(req->views, req->name, &t) == 0 && !t.channel.erasing) {
        answer = json_with_field(answer, "until_ms", json_integer(t.until_ms));
    }
    api_reply(req, 200, answer);
}

static void put_into_trash(struct api_request *req, uint32_t keep_ms)
{
    const int64_t until_ms = api_now_ms(req) + keep_ms;
    staff_start_record(req, "delete_channel", "", req->name, "");
    if (api_job_request(req, &job_erase_channel, req->name, (uint64_t)until_ms, keep_ms) &&
        submit_step(req, WEIR__CHANNEL_TRASH__STEP__PUT, until_ms, ACCEPT(EXISTS)) &&
        owned_suspend_channel(req)) {
        reply_trashed(req);
    }
}

static void delete_channel(struct api_request *req)
{
    struct account_channel ch;
    const uint32_t keep_ms = api_flag(req, "now", false) ? 0 : site_trash_ms(req->node);
    if (!api_find_channel(req, &ch) ||
        !api_require_rules(req, VIEW_ACCOUNTS, req->name, VIEW_RULES_8)) {
        return;
    }
    if (keep_ms == 0 || accounts_channel_state(req->views, &ch) == ACCOUNT_CLOSED) {
        erase_now(req);
    } else if (!has_trash(req)) {
        api_error_for(req, RETRY_AFTER_OPERATOR_MS, 503, "unavailable",
                      "the trash works once all nodes run this version");
    } else {
        put_into_trash(req, keep_ms);
    }
}

/* False: it was answered. */
static bool find_in_trash(struct api_request *req)
{
    struct account_channel ch;
    if (api_find_channel(req, &ch) && !ch.trashed) {
        api_error(req, 404, "not_found", "the channel %s is not in the trash; it is %s", req->name,
                  accounts_channel_word(req->views, req->name));
    }
    return !req->answered;
}

static void post_restore(struct api_request *req)
{
    if (!find_in_trash(req) ||
        !submit_step(req, WEIR__CHANNEL_TRASH__STEP__RESTORE, 0, ACCEPT(EXISTS) | ACCEPT(CLOSED))) {
        return;
    }
    if (req->verdict == VERDICT_CLOSED) {
        api_error(req, 409, "erased", "%s is being erased, and can't be restored any more",
                  req->name);
    } else if (staff_record(req, "undelete_channel", "", req->name, "")) {
        api_reply(req, 200, JSON_OBJECT(JSON_TEXT("restored", req->name)));
    }
}

static void delete_trashed(struct api_request *req)
{
    if (find_in_trash(req)) {
        erase_now(req);
    }
}

/* --- The list --- */

static int list_one(void *list, const struct trashed_channel *t)
{
    return api_list_add(list, trashed_json(t), t->channel.name);
}

static int list_step(struct api_list *l)
{
    return accounts_trash_after(l->views, l->cursor, list_one, l);
}

static void get_trash(struct api_request *req)
{
    api_list_send(api_list_new_paged(req, "channels", list_step));
}

const struct endpoint api_channel_trash[] = {
    API_ROW("DELETE", "/api/admin/channels/NAME", API_OPERATOR, AT_HOME, NO_PURGE, delete_channel,
            TAKES(OPTIONAL("now", FLAG), REASON_FIELD), "{deleted, until_ms?}",
            "moves a channel to the trash until `until_ms`; with `now`, empties and closes it"),
    API_ROW("GET", "/api/admin/trash/channels", API_STAFF, AT_ANY, UNCACHED, get_trash,
            TAKES(PAGE_FIELDS), "ChannelTrash", "the channels in the trash"),
    API_ROW("POST", "/api/admin/trash/channels/NAME/restore", API_OPERATOR, AT_HOME, PURGES,
            post_restore, TAKES(REASON_FIELD), "{restored}",
            "restores a channel from the trash, with all its data", .catch_up = WITH_ACCOUNTS),
    API_ROW("DELETE", "/api/admin/trash/channels/NAME", API_OPERATOR, AT_HOME, PURGES,
            delete_trashed, TAKES(REASON_FIELD), "{deleted}",
            "empties and closes a channel in the trash now; its name stays reserved",
            .catch_up = WITH_ACCOUNTS),
    {0},
};
