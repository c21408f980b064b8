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

#define NAMES_MAX      (1u << 30)
#define REST_MIN_US    UINT64_C(1000000)
#define REST_MAX_US    UINT64_C(900000000)
#define FIRST_US       UINT64_C(60000000) /* so that frequent restarts don't prevent packing */
#define FILE_BYTES_MIN (256u << 10)       /* each file costs a sync, however small it is */
#define COMPLAINTS_NS  UINT64_C(60000000000)

static void on_slice(struct work *work);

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

static void visit_again(struct packer *p)
{
    pack_backlog_set_pending(&p->backlog, p->broadcast);
}

static void note_failure(struct packer *p, const char *what, int status)
{
    visit_again(p);
    metric_add(p->errors, 1);
    if (log_throttle_pass(&p->complaints, env_now_ns(p->recordings->node->env), COMPLAINTS_NS)) {
        log_warn("recording_not_packed", "path=%s error=" LOG_Q, what, error_name(status));
    }
}

/* Rests for as long as the request took, so that a busy disk slows the packing down. */
static void request_ended(struct packer *p)
{
    p->running = false;
    if (p->recordings->stopping) {
        recordings_maybe_stopped(p->recordings);
        return;
    }
    uint64_t now_ns = env_now_ns(p->recordings->node->env);
    uint64_t wait_ns = MAX(now_ns - p->started_ns, bandwidth_wait_ns(&p->pace, now_ns));
    work_start(&p->work, wait_ns / 1000, on_slice);
}

/* --- The files of a recording --- */

static void on_packed(void *data, int status)
{
    struct packer *p = data;
    if (status == 0) {
        p->n_packed++;
        metric_add(p->files, 1);
        metric_add(p->bytes, (int64_t)p->object_bytes);
    } else if (status == WEIR_ENOTFOUND || status == WEIR_EBUSY) {
        visit_again(p); /* the store does not report the repair of an existing file */
    } else if (status != WEIR_ETOOBIG) {
        note_failure(p, p->object, status);
    }
    if (status == WEIR_ENOSPC) {
        p->at = p->names.len;
    }
    bandwidth_charge(&p->pace, MAX(p->object_bytes, FILE_BYTES_MIN), p->started_ns);
    request_ended(p);
}

/* Requests for a recording that is being erased would delay that. */
static bool is_worth_packing(const struct packer *p, const char *file)
{
    const struct node *node = p->recordings->node;
    struct recording r;
    bool is_worth = recording_open(node->views, p->channel, p->broadcast, &r) == 0 &&
                    is_due(node, &r) && recording_discards(&r, NULL, file, false) == 0;
    recording_close(&r);
    return is_worth;
}

static void pack_next_file(struct packer *p)
{
    const struct node *node = p->recordings->node;
    const char *file = (const char *)p->names.data + p->at;
    p->at += strlen(file) + 1;
    if (!str_format(p->object, sizeof(p->object), "%016" PRIx64 "/%s", p->broadcast, file) ||
        !store_can_pack(p->object)) {
        return;
    }
    if (!is_worth_packing(p, file)) {
        visit_again(p);
        return;
    }
    p->running = true;
    p->started_ns = env_now_ns(node->env);
    p->object_bytes = 0;
    int rc = store_pack(node->store, p->object, &p->object_bytes, on_packed, p);
    if (rc != 0) {
        note_failure(p, p->object, rc);
        p->running = false;
        p->at = p->names.len; /* the store is overloaded: the next round continues */
    }
}

static void on_listed(struct store_list *list, int status)
{
    struct packer *p = list->data;
    if (status != 0 && status != WEIR_ENOTFOUND) {
        note_failure(p, p->object, status);
    }
    request_ended(p);
}

static void folder_begin(struct packer *p)
{
    const struct node *node = p->recordings->node;
    (void)snprintf(p->object, sizeof(p->object), "%016" PRIx64, p->broadcast);
    bytes_init(&p->names, NAMES_MAX);
    p->at = 0;
    p->n_packed = 0;
    p->running = true;
    p->started_ns = env_now_ns(node->env);
    store_list_start(node->store, p->object, STORE_LIST_FILES, &p->names, &p->list, on_listed);
}

static void folder_end(struct packer *p)
{
    if (p->n_packed > 0) {
        log_info("recording_packed", "channel=%s broadcast=%016" PRIx64 " files=%" PRIu64,
                 p->channel, p->broadcast, p->n_packed);
    }
    bytes_close(&p->names);
    p->broadcast = 0;
}

/* --- Rounds --- */

static void visit_recording(struct packer *p)
{
    const struct node *node = p->recordings->node;
    struct recording r;
    int rc = recording_open(node->views, p->channel, p->broadcast, &r);
    bool is_gone = rc == WEIR_ENOTFOUND || (rc == 0 && (r.deleted || r.moved));
    bool can_begin = rc == 0 && is_due(node, &r);
    recording_close(&r);
    if (can_begin) {
        folder_begin(p);
        return;
    }
    if (is_gone) {
        pack_backlog_forget(&p->backlog, p->broadcast);
    } else {
        visit_again(p);
    }
    p->broadcast = 0;
}

static void on_round(struct work *work)
{
    struct packer *p = work->data;
    pack_backlog_begin_round(&p->backlog);
    on_slice(work);
}

static void on_slice(struct work *work)
{
    struct packer *p = work->data;
    const struct node *node = p->recordings->node;
    do {
        if (p->broadcast != 0 && p->at < p->names.len) {
            pack_next_file(p);
        } else if (p->broadcast != 0) {
            folder_end(p);
        } else if (!pack_backlog_step(&p->backlog, p->channel, &p->broadcast)) {
            metric_add(p->rounds, 1);
            work_start(work, rest_us(node->config), on_round);
            return;
        } else if (p->broadcast != 0) {
            visit_recording(p);
        }
    } while (!p->running && work_has_time(work));
    if (!p->running) {
        work_start(work, 0, on_slice);
    }
}

void packer_note_file(struct recordings *r, const char *object)
{
    struct packer *p = &r->packer;
    bool is_own_work = p->running && strcmp(object, p->object) == 0;
    if (!is_own_work) {
        pack_backlog_set_pending(&p->backlog, strtoull(object, NULL, 16));
    }
}

int packer_open(struct recordings *r, struct error *err)
{
    const struct config *config = r->node->config;
    struct packer *p = &r->packer;
    p->recordings = r;
    if (work_init(r->node->env, &p->work) != 0) {
        return error_set(err, WEIR_ENOMEM, "recordings: out of memory");
    }
    p->work.data = p->list.data = p;
    p->pace.bytes_per_s = (uint64_t)config->media_pack_mib_s << 20;
    p->files = metric_counter("weir_packing_files_total", "", "Media files moved into packs.");
    p->bytes =
        metric_counter("weir_packing_bytes_total", "", "Bytes of media files moved into packs.");
    p->errors = metric_counter("weir_packing_errors_total", "", "Failed attempts to pack a file.");
    p->rounds = metric_counter("weir_packing_rounds_total", "",
                               "Completed searches for media files to pack.");
    if (config->media_pack_mib_s > 0) {
        pack_backlog_open(&p->backlog, r->node);
        work_start(&p->work, MIN(rest_us(config), FIRST_US), on_round);
    }
    return 0;
}

void packer_close(struct recordings *r)
{
    work_close(&r->packer.work);
    pack_backlog_close(&r->packer.backlog);
}

void packer_free(struct recordings *r)
{
    bytes_close(&r->packer.names);
}
