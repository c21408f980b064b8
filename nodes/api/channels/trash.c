/* Deletes channels. A deleted channel is in the trash first, where it is treated as suspended. A
 * job erases it when its time ends. The fold decides between that and a restoring request. */
#include "views/accounts/trash.h"

#include "nodes/api/accounts/owned.h"
#include "nodes/api/channels/channels.h"
#include "nodes/api/jobs.h"
#include "nodes/api/list.h"
#include "nodes/api/moderation/staff.h"
#include "nodes/site/site_limits.h"

#define FINISH_AFTER_MS 30000 /* by then, most requests without a failure have ended */

static void submit_step(struct api_request *req, Weir__ChannelTrash__Step step, int64_t until_ms,
                        uint64_t accepted)
{
    Weir__ChannelTrash m = WEIR__CHANNEL_TRASH__INIT;
    m.name = req->name;
    m.step = step;
    m.until_ms = until_ms;
    api_old_submit(req, "channel", VIEW_ACCOUNTS, req->name, &m.base, accepted);
}

static bool has_trash(const struct api_request *req)
{
    return views_support(req->views, VIEW_ACCOUNTS, req->name, VIEW_RULES_9) &&
           views_support(req->views, VIEW_LIFECYCLE, req->name, VIEW_RULES_9);
}

/* --- Erasing --- */

static void forbid_restoring(struct api_request *req)
{
    submit_step(req, WEIR__CHANNEL_TRASH__STEP__ERASE, 0, ACCEPT(CLOSED));
}

/* The job comes first, so that an erasure that has begun is always finished. */
void channel_begin_erasure(struct api_request *req)
{
    if (has_trash(req)) {
        API_STEPS(req, forbid_restoring);
        api_old_job_request(req, &job_erase_channel, req->name, (uint64_t)api_now_ms(req),
                            FINISH_AFTER_MS);
    }
}

static void erase_now(struct api_request *req)
{
    api_prepare(req, 200, json_pack("{s:s}", "deleted", req->name));
    API_STEPS(req, channel_begin_erasure, owned_erase_channel);
}

static void erase_if_begun(struct api_request *req)
{
    struct account_channel ch;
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

/* A channel that was restored, or deleted again later, is left alone. */
static void expire(struct api_request *req)
{
    API_STEPS(req, erase_if_begun);
    submit_step(req, WEIR__CHANNEL_TRASH__STEP__EXPIRE, (int64_t)req->task->id,
                ACCEPT(FENCED) | ACCEPT(CLOSED) | ACCEPT(NOT_FOUND));
}

const struct api_job job_erase_channel = {.kind = TASK_ERASE_CHANNEL, .run = expire};

/* --- Into the trash, and out of it --- */

static json_t *trashed_json(const struct trashed_channel *t)
{
    return json_pack("{s:s, s:s, s:s, s:I, s:I, s:b}", "channel", t->channel.name, "owner",
                     t->channel.owner, "title", t->channel.title, "deleted_ms",
                     (json_int_t)t->since_ms, "until_ms", (json_int_t)t->until_ms, "erasing",
                     t->channel.erasing);
}

static void reply_trashed(struct api_request *req)
{
    struct trashed_channel t;
    json_t *answer = json_pack("{s:s}", "deleted", req->name);
    if (accounts_trashed(req->views, req->name, &t) == 0 && !t.channel.erasing) {
        (void)json_object_set_new(answer, "until_ms", json_integer(t.until_ms));
    }
    api_reply(req, 200, answer);
}

static void put_into_trash(struct api_request *req)
{
    const int64_t *until_ms = req->state;
    API_STEPS(req, owned_suspend_channel, reply_trashed);
    submit_step(req, WEIR__CHANNEL_TRASH__STEP__PUT, *until_ms, ACCEPT(EXISTS));
}

static void delete_channel(struct api_request *req)
{
    struct account_channel ch;
    const uint32_t keep_ms = api_flag(req, "now", false) ? 0 : site_trash_ms(req->node);
    int64_t *until_ms = api_old_state(req, sizeof(*until_ms));
    if (until_ms == NULL || !api_find_channel(req, &ch) ||
        !api_require_rules(req, VIEW_ACCOUNTS, req->name, VIEW_RULES_8)) {
        return;
    }
    if (keep_ms == 0 || accounts_channel_state(req->views, &ch) == ACCOUNT_CLOSED) {
        API_STEPS(req, erase_now);
        staff_record(req, "erase_channel", "", req->name, "");
    } else if (!has_trash(req)) {
        api_error(req, 503, "unavailable", "the trash works once all nodes run this version");
    } else {
        *until_ms = api_now_ms(req) + keep_ms;
        API_STEPS(req, put_into_trash);
        staff_record(req, "delete_channel", "", req->name, "");
        api_old_job_request(req, &job_erase_channel, req->name, (uint64_t)*until_ms, keep_ms);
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

static void check_restored(struct api_request *req)
{
    if (req->verdict == VERDICT_CLOSED) {
        api_error(req, 409, "erased", "%s is being erased, and can't be restored any more",
                  req->name);
    } else {
        staff_record(req, "undelete_channel", "", req->name, "");
    }
}

static void post_restore(struct api_request *req)
{
    if (find_in_trash(req)) {
        api_prepare(req, 200, json_pack("{s:s}", "restored", req->name));
        API_STEPS(req, check_restored);
        submit_step(req, WEIR__CHANNEL_TRASH__STEP__RESTORE, 0, ACCEPT(EXISTS) | ACCEPT(CLOSED));
    }
}

static void delete_trashed(struct api_request *req)
{
    if (find_in_trash(req)) {
        API_STEPS(req, erase_now);
        staff_record(req, "erase_channel", "", req->name, "");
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
    (void)api_old_list_paged(req, "channels", list_step);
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
