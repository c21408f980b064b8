#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/logging.h"
#include "nodes/common/directory/priv.h"
#include "nodes/common/homes/call.h"
#include "nodes/common/homes/forward.h"

#define PAUSE_US   2000000u
#define AGAIN_US   250000u /* after a failure, while this node fills its copy */
#define PAGE_US    5000u   /* between the pages of one partition */
#define STAGGER_US (PAUSE_US / CONFIG_PARTITIONS_MAX)
#define TRY_MS     2000
#define SILENT_NS  15000000000ull /* then the partition leaves the lists */

struct directory_fetch {
    struct node_directory *directory;
    uint32_t partition;
    struct env_timer timer;
    struct home_call *call;
    uint64_t answered_ns;
    bool has_failed; /* the last time */
    struct directory_part part;
};

uint32_t directory_fetch_missing(const struct node_directory *d, bool only_running)
{
    uint32_t n = 0;
    for (uint32_t p = 0; p < d->n_fetches; p++) {
        if (!d->fetches[p].part.is_filled && (!only_running || home_is_running(d->node, p))) {
            n++;
        }
    }
    return n;
}

static void ask(struct env_timer *timer);

static uint64_t after_failure_us(struct directory_fetch *f, int rc)
{
    struct node_directory *d = f->directory;
    if (f->part.source != 0 && env_now_ns(d->node->env) - f->answered_ns >= SILENT_NS) {
        log_warn("directory_partition_missing", "partition=%u reason=\"%s\"", f->partition,
                 error_name(rc));
        directory_part_clear(&d->copy, &f->part);
    }
    return d->is_filled ? PAUSE_US : AGAIN_US;
}

static void on_answer(void *data, int status, struct http_body *body)
{
    struct directory_fetch *f = data;
    struct node_directory *d = f->directory;
    int rc = status < 0 ? status : WEIR_EPROTO;
    f->call = NULL;
    if (status == 200 && body != NULL) {
        rc = directory_part_update(&d->copy, &f->part, body->data, body->len);
    }
    f->has_failed = rc < 0;
    if (f->has_failed) {
        env_timer_start(&f->timer, after_failure_us(f, rc), ask);
    } else {
        f->answered_ns = env_now_ns(d->node->env);
        env_timer_start(&f->timer, rc > 0 ? PAGE_US : PAUSE_US, ask);
    }
    d->is_filled = d->is_filled || directory_fetch_missing(d, true) == 0 ||
                   env_now_ns(d->node->env) - f->answered_ns >= SILENT_NS;
}

/* A home that lags is better than none. */
static void ask(struct env_timer *timer)
{
    struct directory_fetch *f = timer->data;
    char path[128];
    (void)snprintf(path, sizeof(path),
                   DIRECTORY_PATH "?partition=%u&source=%" PRIx64 "&position=%" PRIu64 "%s",
                   f->partition, f->part.source, f->part.position,
                   f->has_failed ? "&lagging=1" : "");
    const struct home_request request = {.partition = f->partition,
                                         .path = path,
                                         .try_ms = TRY_MS,
                                         .response_max = DIRECTORY_ANSWER_MAX};
    int rc = home_call(f->directory->node, &request, on_answer, f, &f->call);
    if (rc != 0) {
        on_answer(f, rc, NULL);
    }
}

int directory_fetch_start(struct node_directory *d)
{
    uint32_t n = homes_partitions(d->node->homes);
    d->fetches = calloc(n, sizeof(*d->fetches));
    if (d->fetches == NULL) {
        return WEIR_ENOMEM;
    }
    for (; d->n_fetches < n; d->n_fetches++) {
        struct directory_fetch *f = &d->fetches[d->n_fetches];
        if (env_timer_init(d->node->env, &f->timer) != 0) {
            directory_fetch_stop(d);
            return WEIR_ENOMEM;
        }
        f->directory = d;
        f->partition = d->n_fetches;
        f->answered_ns = env_now_ns(d->node->env);
        f->timer.data = f;
        directory_part_init(&f->part);
        env_timer_start(&f->timer, (uint64_t)f->partition * STAGGER_US, ask);
    }
    return 0;
}

void directory_fetch_stop(struct node_directory *d)
{
    for (uint32_t p = 0; p < d->n_fetches; p++) {
        struct directory_fetch *f = &d->fetches[p];
        home_call_cancel(f->call);
        env_timer_close(&f->timer);
        directory_part_clear(&d->copy, &f->part);
    }
    directory_set_reader(d, d->copy.reader); /* frees the unread removals */
    free(d->fetches);
    d->fetches = NULL;
    d->n_fetches = 0;
    d->is_filled = false;
}
