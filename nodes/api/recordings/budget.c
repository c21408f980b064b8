#include "nodes/api/recordings/budget.h"

#include <assert.h>
#include <inttypes.h>
#include <stdlib.h>
#include <sys/param.h>

#include "nodes/api/lock.h"
#include "nodes/site/budget/storage.h"
#include "views/limits/reservations.h"

#define MIB        (INT64_C(1) << 20)
#define MEASURE_US 30000000
#define SMALL_PART 256 /* of the room: so many such uploads at once would still fit */

#define FREE_TEXT_BYTES 1024
#define FREE_CUE_BYTES  256 /* what a screen shows is never refused */
#define CUES_PER_CHARGE 32

struct api_budget {
    struct storage_question question;
    struct storage_subject subject;
    int64_t bytes, log_bytes_max;
    struct storage_measurement *measurement;
    struct storage_report report;
};

static void release(void *data)
{
    struct api_budget *b = data;
    storage_measure_cancel(&b->measurement);
    free(b);
}

static void on_measured(void *data, const struct storage_report *report)
{
    struct api_request *req = data;
    req->budget->report = *report;
    api_wake(req);
}

/* With `user` NULL, it is about the channel NAME. False: the request was answered. */
static bool begin(struct api_request *req, enum storage_purpose purpose, const char *user,
                  int64_t bytes)
{
    struct account_channel channel;
    assert(req->budget == NULL);
    if (req->answered || (user == NULL && !api_find_channel(req, &channel))) {
        return false;
    }
    struct api_budget *b = api_own(req, calloc(1, sizeof(*b)), release);
    if (b == NULL) {
        (void)api_check(req, WEIR_ENOMEM, "storage");
        return false;
    }
    req->budget = b;
    b->bytes = bytes;
    b->question = (struct storage_question){
        purpose, user == NULL ? req->name : NULL, user, on_measured, req, bytes};
    const char *payer = user != NULL ? user : channel.owner;
    return api_check(req, storage_subject_of(req->views, payer, &b->subject), "user");
}

static void require_report(struct api_request *req)
{
    if (req->budget->measurement != NULL) {
        storage_measure_cancel(&req->budget->measurement);
        (void)api_check(req, WEIR_EUNAVAILABLE, "storage");
    }
}

static void measure(struct api_request *req)
{
    struct api_budget *b = req->budget;
    if (api_check(req, storage_measure(req->node, &b->question, &b->measurement), "storage")) {
        API_STEPS(req, require_report);
        api_old_sleep(req, MEASURE_US);
    }
}

/* --- Uploads --- */

/* A partition without homes stops no upload elsewhere. The conversion checks again. */
static void require_room(struct api_request *req)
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
    const struct api_budget *b = req->budget;
    const struct storage_room room = storage_room(&b->report);
    if (b->bytes > room.bytes) {
        api_error(req, 413, refusals[room.limit].code,
                  "the file has %" PRId64 " MiB, and %s can take %" PRId64 " MiB; %s",
                  howmany(b->bytes, MIB), storage_limit_name(room.limit), MAX(room.bytes, 0) / MIB,
                  refusals[room.limit].remedy);
    }
}

static bool is_tight(const struct api_budget *b, enum storage_limit limit)
{
    return b->bytes > storage_room_within(&b->report, limit) / SMALL_PART;
}

static void lock_site_if_tight(struct api_request *req)
{
    if (is_tight(req->budget, STORAGE_SITE) || is_tight(req->budget, STORAGE_DISK)) {
        api_old_lock(req, "new_upload", "site");
    }
}

/* Parallel requests would all find the same room. So they measure again, one after another. The
 * account's lock comes first, so that only one of its requests competes for the site's. */
static void take_turn_if_tight(struct api_request *req)
{
    const struct api_budget *b = req->budget;
    if (is_tight(b, STORAGE_ACCOUNT) || is_tight(b, STORAGE_SITE) || is_tight(b, STORAGE_DISK)) {
        API_STEPS(req, lock_site_if_tight, measure, require_room);
        api_old_lock(req, "new_upload", b->subject.text);
    }
}

void budget_admit_upload(struct api_request *req, uint64_t length)
{
    if (begin(req, STORAGE_FOR_UPLOAD, NULL, (int64_t)length)) {
        API_STEPS(req, measure, require_room, take_turn_if_tight);
    }
}

/* --- The log --- */

/* What this node can refuse by itself leaves no record. */
static bool may_fit_log(const struct api_request *req)
{
    const struct api_budget *b = req->budget;
    return storage_logged(req->node, &b->subject) + b->bytes <= b->log_bytes_max;
}

static void submit_charge(struct api_request *req)
{
    const struct api_budget *b = req->budget;
    const Weir__Reservation m =
        storage_log_record(req->node, &b->subject, b->bytes, b->log_bytes_max);
    req->verdict = VERDICT_LIMIT;
    if (may_fit_log(req)) {
        api_old_submit(req, "storage", VIEW_ACCOUNTS, m.subject, &m.base, ACCEPT(LIMIT));
    }
}

static void refuse_for_log(struct api_request *req)
{
    api_error(req, 413, "log_full",
              "this account can store %" PRId64
              " MiB of captions and pictures in a week; try again in a few days",
              req->budget->log_bytes_max / MIB);
}

static void require_charged(struct api_request *req)
{
    if (req->verdict == VERDICT_LIMIT) {
        refuse_for_log(req);
    }
}

static void raise_allowance(struct api_request *req)
{
    struct api_budget *b = req->budget;
    b->log_bytes_max = storage_log_allowance(req->node, b->question.channel,
                                             b->report.logged + storage_room(&b->report).bytes);
}

static void measure_if_refused(struct api_request *req)
{
    if (req->verdict == VERDICT_LIMIT) {
        API_STEPS(req, measure, raise_allowance, submit_charge, require_charged);
    }
}

/* False: nothing is counted. The cluster secret has no limits. */
static bool begin_charge(struct api_request *req, size_t bytes)
{
    const char *user = req->name[0] == '\0' ? req->who.user : NULL;
    return req->who.user[0] != '\0' && begin(req, STORAGE_FOR_LOG, user, (int64_t)bytes) &&
           views_support(req->views, VIEW_ACCOUNTS, req->budget->subject.text,
                         RESERVATION_AMOUNT_RULES);
}

void budget_charge_log(struct api_request *req, size_t bytes)
{
    if (begin_charge(req, bytes)) {
        req->budget->log_bytes_max = STORAGE_LOG_BYTES_MIN;
        API_STEPS(req, submit_charge, measure_if_refused);
    }
}

void budget_charge_text(struct api_request *req, size_t bytes)
{
    if (bytes > FREE_TEXT_BYTES) {
        budget_charge_log(req, bytes);
    }
}

/* A record for each cue would reach all nodes. So a random one pays for the others. */
void budget_charge_cue(struct api_request *req, size_t bytes)
{
    if (bytes <= FREE_CUE_BYTES || !begin_charge(req, (bytes - FREE_CUE_BYTES) * CUES_PER_CHARGE)) {
        return;
    }
    struct api_budget *b = req->budget;
    b->log_bytes_max = storage_log_allowance(req->node, b->question.channel, STORAGE_UNLIMITED);
    if (!may_fit_log(req)) {
        refuse_for_log(req);
    } else if (env_random_u64(req->node->env) % CUES_PER_CHARGE == 0) {
        const Weir__Reservation m =
            storage_log_record(req->node, &b->subject, b->bytes, b->log_bytes_max);
        node_submit_detached(req->node, VIEW_ACCOUNTS, m.subject, &m.base);
    }
}

/* --- The use --- */

static void reply_report(struct api_request *req)
{
    const struct storage_report *r = &req->budget->report;
    const json_int_t stored = r->account.stored + r->account.cached;
    const json_int_t uploads = r->account.announced + r->account.originals;
    const json_int_t counted = r->account.stored + r->account.announced + r->logged;
    json_t *budget =
        r->account_max < STORAGE_UNLIMITED ? json_integer(r->account_max) : json_null();
    api_reply(req, 200,
              json_pack("{s:s, s:I, s:I, s:I, s:I, s:o, s:b, s:I, s:I, s:I}", "user",
                        req->user.name, "bytes", stored + uploads + r->logged, "stored_bytes",
                        stored, "upload_bytes", uploads, "log_bytes", (json_int_t)r->logged,
                        "budget_bytes", budget, "incomplete", r->is_incomplete, "cache_bytes",
                        (json_int_t)r->account.cached, "original_bytes",
                        (json_int_t)r->account.originals, "counted_bytes", counted));
}

void budget_reply_use(struct api_request *req)
{
    if (begin(req, STORAGE_FOR_LOG, req->user.name, 0)) {
        API_STEPS(req, measure, reply_report);
    }
}
