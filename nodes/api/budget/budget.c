#include "nodes/api/budget/budget.h"

#include <inttypes.h>
#include <sys/param.h>

#include "nodes/api/lock.h"
#include "nodes/runtime/json/build.h"
#include "nodes/site/budget/storage.h"
#include "nodes/site/site_limits.h"
#include "views/limits/reservations.h"

#define MIB        (INT64_C(1) << 20)
#define MEASURE_US 30000000
#define SMALL_PART 256 /* of the room: so many such uploads at once would still fit */

#define FREE_TEXT_BYTES 1024
#define FREE_CUE_BYTES  256 /* what a screen shows is never refused */
#define CUES_PER_CHARGE 32

struct budget {
    struct api_request *req;
    struct storage_question question;
    struct storage_subject subject;
    int64_t bytes, log_bytes_max;
    struct storage_report report;
};

static void on_measured(void *data, const struct storage_report *report)
{
    struct budget *b = data;
    b->report = *report;
    api_wake(b->req);
}

/* With `user` NULL, it is about the channel NAME. False: the request was answered. */
static bool begin(struct api_request *req, enum storage_purpose purpose, const char *user,
                  int64_t bytes, struct budget *ret_budget)
{
    struct account_channel channel;
    if (req->answered || (user == NULL && !api_find_channel(req, &channel))) {
        return false;
    }
    *ret_budget = (struct budget){.req = req,
                                  .question = {purpose, user == NULL ? req->name : NULL, user,
                                               on_measured, ret_budget, bytes},
                                  .bytes = bytes};
    const char *payer = user != NULL ? user : channel.owner;
    return api_check(req, storage_subject_of(req->views, payer, &ret_budget->subject), "user");
}

/* Sets the report, whose arrival ends the sleep. */
static bool measure(struct api_request *req, struct budget *b)
{
    struct storage_measurement *measurement = NULL;
    if (!api_check(req, storage_measure(req->node, &b->question, &measurement), "storage")) {
        return false;
    }
    api_sleep(req, MEASURE_US);
    const bool has_report = measurement == NULL;
    storage_measure_cancel(&measurement);
    return api_check(req, has_report ? 0 : WEIR_EUNAVAILABLE, "storage");
}

/* --- Uploads --- */

/* A partition without homes stops no upload elsewhere. The conversion checks again. */
static bool require_room(struct api_request *req, struct budget *b)
{
    static const struct {
        const char *code, *remedy;
    } refusals[STORAGE_LIMITS] = {
        [STORAGE_CHANNEL] = {"quota", "delete recordings first"},
        [STORAGE_ACCOUNT] = {"account_full",
                             "delete recordings and empty the trash, or cancel uploads"},
        [STORAGE_SITE] = {"site_full", "delete recordings, or ask the operator (media.retain_gib)"},
        [STORAGE_DISK] = {"disk_space", "finish other uploads, or ask the operator"},
    };
    if (!measure(req, b)) {
        return false;
    }
    const struct storage_room room = storage_room(&b->report);
    if (b->bytes > room.bytes) {
        api_error(req, 413, refusals[room.limit].code,
                  "the file has %" PRId64 " MiB, and %s can take %" PRId64 " MiB; %s",
                  howmany(b->bytes, MIB), storage_limit_name(room.limit), MAX(room.bytes, 0) / MIB,
                  refusals[room.limit].remedy);
    }
    return !req->answered;
}

static bool is_tight(const struct budget *b, enum storage_limit limit)
{
    return b->bytes > storage_room_within(&b->report, limit) / SMALL_PART;
}

bool budget_channel_left(struct api_request *req, uint64_t length, uint64_t *ret_bytes)
{
    Weir__ChannelLimits limits;
    struct budget b;
    if (!api_check(req, recording_limits(req->views, req->name, &limits), "storage")) {
        return false;
    }
    if (recording_limit_bytes(&limits, site_limits(req->node).quota_mib) == 0) {
        *ret_bytes = UINT64_MAX;
        return true;
    }
    if (!begin(req, STORAGE_FOR_UPLOAD, NULL, (int64_t)length, &b) || !measure(req, &b)) {
        return false;
    }
    *ret_bytes = (uint64_t)b.report.channel_left;
    return true;
}

bool budget_admit_upload(struct api_request *req, uint64_t length)
{
    struct budget b;
    if (!begin(req, STORAGE_FOR_UPLOAD, NULL, (int64_t)length, &b) || !require_room(req, &b)) {
        return false;
    }
    const bool is_site_tight = is_tight(&b, STORAGE_SITE) || is_tight(&b, STORAGE_DISK);
    if (!is_site_tight && !is_tight(&b, STORAGE_ACCOUNT)) {
        return true;
    }
    /* Parallel requests would all find the same room. So they measure again, one after another. The
     * account's lock comes first, so that only one of its requests competes for the site's. */
    if (!api_lock(req, "new_upload", b.subject.text)) {
        return false;
    }
    if (is_site_tight && !api_lock(req, "new_upload", "site")) {
        return false;
    }
    return require_room(req, &b);
}

/* --- The log --- */

/* What this node can refuse by itself leaves no record. */
static bool may_fit_log(const struct api_request *req, const struct budget *b)
{
    return storage_logged(req->node, &b->subject) + b->bytes <= b->log_bytes_max;
}

/* The verdict LIMIT says that the bytes don't fit. */
static bool submit_charge(struct api_request *req, const struct budget *b)
{
    const Weir__Reservation m =
        storage_log_record(req->node, &b->subject, b->bytes, b->log_bytes_max);
    req->verdict = VERDICT_LIMIT;
    if (!may_fit_log(req, b)) {
        return true;
    }
    return api_submit(req, "storage", VIEW_ACCOUNTS, m.subject, &m.base, ACCEPT(LIMIT));
}

static void refuse_for_log(struct api_request *req, const struct budget *b)
{
    api_error(req, 413, "log_full",
              "this account can store %" PRId64
              " MiB of captions and pictures in a week; try again in a few days",
              b->log_bytes_max / MIB);
}

/* False: nothing is counted. The cluster secret has no limits. */
static bool begin_charge(struct api_request *req, size_t bytes, struct budget *ret_budget)
{
    const char *user = req->name[0] == '\0' ? req->who.user : NULL;
    return req->who.user[0] != '\0' &&
           begin(req, STORAGE_FOR_LOG, user, (int64_t)bytes, ret_budget) &&
           views_support(req->views, VIEW_ACCOUNTS, ret_budget->subject.text,
                         RESERVATION_AMOUNT_RULES);
}

/* Most charges fit the least allowance, which needs no measurement. */
bool budget_charge_log(struct api_request *req, size_t bytes)
{
    struct budget b;
    if (!begin_charge(req, bytes, &b)) {
        return !req->answered;
    }
    b.log_bytes_max = STORAGE_LOG_BYTES_MIN;
    if (!submit_charge(req, &b)) {
        return false;
    }
    if (req->verdict != VERDICT_LIMIT) {
        return true;
    }
    if (!measure(req, &b)) {
        return false;
    }
    b.log_bytes_max = storage_log_allowance(req->node, b.question.channel,
                                            b.report.logged + storage_room(&b.report).bytes);
    if (submit_charge(req, &b) && req->verdict == VERDICT_LIMIT) {
        refuse_for_log(req, &b);
    }
    return !req->answered;
}

bool budget_charge_text(struct api_request *req, size_t bytes)
{
    return bytes > FREE_TEXT_BYTES ? budget_charge_log(req, bytes) : !req->answered;
}

/* A record for each cue would reach all nodes. So a random one pays for the others. */
void budget_charge_cue(struct api_request *req, size_t bytes)
{
    struct budget b;
    if (bytes <= FREE_CUE_BYTES ||
        !begin_charge(req, (bytes - FREE_CUE_BYTES) * CUES_PER_CHARGE, &b)) {
        return;
    }
    b.log_bytes_max = storage_log_allowance(req->node, b.question.channel, STORAGE_UNLIMITED);
    if (!may_fit_log(req, &b)) {
        refuse_for_log(req, &b);
    } else if (env_random_u64(req->node->env) % CUES_PER_CHARGE == 0) {
        const Weir__Reservation m =
            storage_log_record(req->node, &b.subject, b.bytes, b.log_bytes_max);
        node_submit_detached(req->node, VIEW_ACCOUNTS, m.subject, &m.base);
    }
}

/* --- The use --- */

static void reply_report(struct api_request *req, const struct storage_report *r,
                         int64_t recognised_ms)
{
    const json_int_t stored = r->account.stored + r->account.cached;
    const json_int_t uploads = r->account.announced + r->account.originals;
    const json_int_t counted = r->account.stored + r->account.announced + r->logged;
    json_t *budget =
        r->account_max < STORAGE_UNLIMITED ? json_integer(r->account_max) : json_null();
    api_reply(req, 200,
              JSON_OBJECT(JSON_TEXT("user", req->user.name),
                          JSON_INT("bytes", stored + uploads + r->logged),
                          JSON_INT("stored_bytes", stored), JSON_INT("upload_bytes", uploads),
                          JSON_INT("log_bytes", r->logged), JSON_TAKE("budget_bytes", budget),
                          JSON_FLAG("incomplete", r->is_incomplete || req->is_incomplete),
                          JSON_INT("cache_bytes", r->account.cached),
                          JSON_INT("original_bytes", r->account.originals),
                          JSON_INT("counted_bytes", counted),
                          JSON_INT("recognised_ms", recognised_ms)));
}

void budget_reply_use(struct api_request *req, int64_t recognised_ms)
{
    struct budget b;
    if (begin(req, STORAGE_FOR_LOG, req->user.name, 0, &b) && measure(req, &b)) {
        reply_report(req, &b.report, recognised_ms);
    }
}
