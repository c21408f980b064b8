/* Moves the files of finished recordings into packs (store/pack_format.h), one file at a time. A
 * round visits the pending recordings of the backlog, and goes by the listings of their folders. So
 * it also finds files that a repair, a move or a restore has brought. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/text/strbuf.h"
#include "nodes/maintenance/recordings/recordings_priv.h"
#include "store/await.h"

#define NAMES_MAX      (1u << 30)
#define REST_MIN_US    UINT64_C(1000000)
#define REST_MAX_US    UINT64_C(900000000)
#define FIRST_US       UINT64_C(60000000) /* so that frequent restarts don't prevent packing */
#define FILE_BYTES_MIN (256u << 10)       /* each file costs a sync, however small it is */
#define COMPLAINTS_NS  UINT64_C(60000000000)

#define SKIP_FOLDER 1 /* the next round continues it */

/* A recording that is being packed. */
struct visit {
    struct packer *packer;
    char channel[NAME_LEN_MAX + 1];
    uint64_t broadcast;
    uint64_t n_packed; /* files */
};

static uint64_t rest_us(const struct config *config)
{
    uint64_t us = (uint64_t)config->media_pack_after_ms * 1000 / 4;
    return MIN(MAX(us, REST_MIN_US), REST_MAX_US);
}

/* A node before 0.4 can't read packs. It can't fold level 10 either, so it never serves a folder
 * that has them. */
static bool is_due(const struct node *node, const struct recording *r)
{
    int64_t ended_ms = r->broadcast.ended_ms; /* 0 also if only its clips are left */
    bool is_finished =
        ended_ms != 0 && env_wall_ms(node->env) - ended_ms >= node->config->media_pack_after_ms;
    return is_finished && !r->moved && node_serves_channel(node, r->channel) &&
           views_support(node->views, VIEW_LIFECYCLE, r->channel, VIEW_RULES_10);
}

static void visit_again(const struct visit *v)
{
    pack_backlog_set_pending(&v->packer->backlog, v->broadcast);
}

static void note_failure(const struct visit *v, const char *what, int status)
{
    struct packer *p = v->packer;
    visit_again(v);
    metric_add(p->errors, 1);
    if (log_throttle_pass(&p->complaints, env_now_ns(p->recordings->node->env), COMPLAINTS_NS)) {
        log_warn("recording_not_packed", "path=%s error=" LOG_Q, what, error_name(status));
    }
}

/* Rests for as long as the request took, so that a busy disk slows the packing down. */
static int rest_after_request(struct packer *p, uint64_t started_ns)
{
    const uint64_t now_ns = env_now_ns(p->recordings->node->env);
    return fiber_sleep(MAX(now_ns - started_ns, bandwidth_wait_ns(&p->pace, now_ns)) / 1000);
}

/* --- The files of a recording --- */

static void note_result(struct visit *v, const char *object, int status, uint64_t n_bytes)
{
    if (status == 0) {
        v->n_packed++;
        metric_add(v->packer->files, 1);
        metric_add(v->packer->bytes, (int64_t)n_bytes);
    } else if (status == WEIR_ENOTFOUND || status == WEIR_EBUSY) {
        visit_again(v); /* the store does not report the repair of an existing file */
    } else if (status != WEIR_ETOOBIG) {
        note_failure(v, object, status);
    }
}

/* Returns 0, SKIP_FOLDER, or the error of a wait. */
static int pack_object(struct visit *v, const char *object)
{
    struct packer *p = v->packer;
    const struct node *node = p->recordings->node;
    const uint64_t started_ns = env_now_ns(node->env);
    uint64_t n_bytes = 0;
    struct store_wait wait;
    if (store_wait_begin(&wait) != 0) {
        return WEIR_ECLOSED;
    }
    p->object = object;
    const int refusal = store_pack(node->store, object, &n_bytes, store_wait_on_done, &wait);
    const int status = store_wait_end(&wait, refusal);
    p->object = NULL;
    if (refusal != 0) { /* the store is overloaded */
        note_failure(v, object, refusal);
        return SKIP_FOLDER;
    }
    note_result(v, object, status, n_bytes);
    bandwidth_charge(&p->pace, MAX(n_bytes, FILE_BYTES_MIN), started_ns);
    const int rc = rest_after_request(p, started_ns);
    if (rc != 0) {
        return rc;
    }
    return status == WEIR_ENOSPC ? SKIP_FOLDER : 0;
}

/* Requests for a recording that is being erased would delay that. */
static bool is_worth_packing(const struct visit *v, const char *file)
{
    const struct node *node = v->packer->recordings->node;
    struct recording r;
    bool is_worth = recording_open(node->views, v->channel, v->broadcast, &r) == 0 &&
                    is_due(node, &r) && recording_discards(&r, NULL, file, false) == 0;
    recording_close(&r);
    return is_worth;
}

/* Results as pack_object. */
static int pack_file(struct visit *v, const char *file)
{
    char object[STORE_OBJECT_NAME_MAX + 2];
    if (!str_format(object, sizeof(object), "%016" PRIx64 "/%s", v->broadcast, file) ||
        !store_can_pack(object)) {
        return fiber_pace();
    }
    if (!is_worth_packing(v, file)) {
        visit_again(v);
        return fiber_pace();
    }
    return pack_object(v, object);
}

static int list_files(const struct visit *v, struct bytes *names)
{
    const struct node *node = v->packer->recordings->node;
    const uint64_t started_ns = env_now_ns(node->env);
    char id[17];
    (void)snprintf(id, sizeof(id), "%016" PRIx64, v->broadcast);
    const int status = store_await_list(node->store, id, STORE_LIST_FILES, names);
    if (status != 0 && status != WEIR_ENOTFOUND) {
        note_failure(v, id, status);
    }
    return rest_after_request(v->packer, started_ns);
}

static int pack_folder(struct visit *v)
{
    struct bytes names;
    size_t at = 0;
    bytes_init(&names, NAMES_MAX);
    int rc = list_files(v, &names);
    while (rc == 0 && at < names.len) {
        const char *file = (const char *)names.data + at;
        at += strlen(file) + 1;
        rc = pack_file(v, file);
    }
    bytes_close(&names);
    if (rc < 0) {
        visit_again(v);
        return rc;
    }
    if (v->n_packed > 0) {
        log_info("recording_packed", "channel=%s broadcast=%016" PRIx64 " files=%" PRIu64,
                 v->channel, v->broadcast, v->n_packed);
    }
    return 0;
}

/* --- Rounds --- */

static int visit_recording(struct visit *v)
{
    const struct node *node = v->packer->recordings->node;
    struct recording r;
    int rc = recording_open(node->views, v->channel, v->broadcast, &r);
    bool is_gone = rc == WEIR_ENOTFOUND || (rc == 0 && (r.deleted || r.moved));
    bool can_begin = rc == 0 && is_due(node, &r);
    recording_close(&r);
    if (can_begin) {
        return pack_folder(v);
    }
    if (is_gone) {
        pack_backlog_forget(&v->packer->backlog, v->broadcast);
    } else {
        visit_again(v);
    }
    return 0;
}

static void run_round(void *data)
{
    struct packer *p = data;
    pack_backlog_begin_round(&p->backlog);
    do {
        struct visit v = {.packer = p};
        if (!pack_backlog_step(&p->backlog, v.channel, &v.broadcast)) {
            metric_add(p->rounds, 1);
            break;
        }
        if (v.broadcast != 0 && visit_recording(&v) != 0) {
            break;
        }
    } while (fiber_pace() == 0);
    routine_start(&p->routine, rest_us(p->recordings->node->config));
}

void packer_note_file(struct recordings *r, const char *object)
{
    struct packer *p = &r->packer;
    bool is_own_work = p->object != NULL && strcmp(object, p->object) == 0;
    if (!is_own_work) {
        pack_backlog_set_pending(&p->backlog, strtoull(object, NULL, 16));
    }
}

int packer_open(struct recordings *r, struct error *err)
{
    const struct config *config = r->node->config;
    struct packer *p = &r->packer;
    p->recordings = r;
    if (routine_init(r->node->env, &p->routine, "packing", run_round, p) != 0) {
        return error_set(err, WEIR_ENOMEM, "recordings: out of memory");
    }
    p->pace.bytes_per_s = (uint64_t)config->media_pack_mib_s << 20;
    p->files = metric_counter("weir_packing_files_total", "", "Media files moved into packs.");
    p->bytes =
        metric_counter("weir_packing_bytes_total", "", "Bytes of media files moved into packs.");
    p->errors = metric_counter("weir_packing_errors_total", "", "Failed attempts to pack a file.");
    p->rounds = metric_counter("weir_packing_rounds_total", "",
                               "Completed searches for media files to pack.");
    if (config->media_pack_mib_s > 0) {
        pack_backlog_open(&p->backlog, r->node);
        routine_start(&p->routine, MIN(rest_us(config), FIRST_US));
    }
    return 0;
}

void packer_close(struct recordings *r)
{
    pack_backlog_close(&r->packer.backlog);
}
