/* What nodes take from their host and not from an env. Nothing of it may influence a run, and the
 * nodes must not see each other through it.
 *
 * The configuration, the lock file and the views' RocksDB are real files in a temporary folder. */
#include <ftw.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <uv.h>

#include "base/crc32c.h"
#include "base/env_uv.h"
#include "base/logging.h"
#include "base/map.h"
#include "base/metrics.h"
#include "base/system/cpu_limit.h"
#include "base/system/resources.h"
#include "base/system/time_gauge.h"
#include "base/text/strbuf.h"
#include "net/transfer/thread.h"
#include "nodes/api/search/feed.h"
#include "nodes/services/transcripts/feed.h"
#include "streams.h"
#include "views/store.h"
#include "wrap.h"

#define TEXT_SIZE        1024
#define OPEN_FOLDERS_MAX 8

void require(bool has_worked, const char *step)
{
    if (!has_worked) {
        fprintf(stderr, "sim: failed: %s\n", step);
        abort();
    }
}

/* --- Files --- */

static char folder[sizeof("weir-sim-") + 6];

void host_enter_folder(const char *parent)
{
    (void)snprintf(folder, sizeof(folder), "weir-sim-XXXXXX");
    require(chdir(parent) == 0 && mkdtemp(folder) != NULL && chdir(folder) == 0,
            "making a temporary folder");
}

static int remove_entry(const char *path, const struct stat *status, int type, struct FTW *place)
{
    (void)status, (void)type, (void)place;
    (void)remove(path);
    return 0;
}

void host_leave_folder(void)
{
    require(chdir("..") == 0, "leaving the temporary folder");
    (void)nftw(folder, remove_entry, OPEN_FOLDERS_MAX, FTW_DEPTH | FTW_PHYS);
}

/* The store of a dead node stays open. Its successor folds the log again, as after a crash before
 * the first flush. */
WRAP(int, view_store_open,
     (const char *dir, struct view_store **ret_store, bool *ret_rebuilt, struct error *err))
{
    char own[TEXT_SIZE];
    (void)snprintf(own, sizeof(own), "%s-%u", dir, sim.running->life);
    return __real_view_store_open(own, ret_store, ret_rebuilt, err);
}

/* A node's probe of its disk must wait for the simulated one. */
WRAP(int, fdatasync, (int fd))
{
    (void)fd;
    if (sim.running != NULL && sim.running->thread_syncs != NULL) {
        ++*sim.running->thread_syncs;
    }
    return 0;
}

/* --- Hashes, which choose I/O queues. The real ones differ between processes. --- */

WRAP(uint32_t, map_hash, (const void *key, size_t len))
{
    return crc32c(0, key, len);
}

WRAP(uint32_t, map_hash_text, (const char *text))
{
    return crc32c(0, text, strlen(text));
}

/* The linker does not redirect calls inside base/map.c. */
WRAP(void *, map_get,
     (const struct map *map, const char *text, size_t link_offset, size_t text_offset))
{
    MAP_FIND(it, map, __wrap_map_hash_text(text))
    {
        char *element = (char *)it - link_offset;
        if (strcmp(element + text_offset, text) == 0) {
            return element;
        }
    }
    return NULL;
}

/* --- Nonces, which the trace gets through the log --- */

WRAP(void, randombytes_buf, (void *buffer, size_t size))
{
    for (size_t i = 0; i < size; i++) {
        ((uint8_t *)buffer)[i] = (uint8_t)sim_below(UINT8_MAX + 1);
    }
}

/* --- Processors --- */

WRAP(void, resources_read, (struct resources * ret_resources))
{
    *ret_resources = (struct resources){.millicores = 8000};
}

WRAP(uint64_t, cpu_thread_time_ns, (void))
{
    return 0;
}

/* For libwebsockets. Nobody opens a WebSocket, so this loop never runs. */
WRAP(uv_loop_t *, env_uv_loop, (struct env * env))
{
    (void)env;
    return uv_default_loop();
}

/* --- Threads of the API. Nobody searches, and no mail or webhook is sent. --- */

WRAP(int, search_feed_new,
     (const struct node *node, struct search_feed **ret_feed, struct error *err))
{
    (void)node, (void)ret_feed;
    return error_set(err, WEIR_EUNAVAILABLE, "it is not simulated");
}

WRAP(int, transcript_feed_new,
     (const struct node *node, struct transcript_feed **ret_feed, struct error *err))
{
    (void)node, (void)ret_feed;
    return error_set(err, WEIR_EUNAVAILABLE, "it is not simulated");
}

WRAP(bool, transfer_thread_start,
     (struct transfer_thread * thread, struct env *env, void (*tried)(struct env_post *done)))
{
    *thread = (struct transfer_thread){.env = env, .tried = tried};
    return true;
}

WRAP(void, transfer_thread_add, (struct transfer_thread * thread, struct transfer *t))
{
    (void)thread, (void)t;
    require(false, "staying without transfers");
}

WRAP(void, transfer_thread_stop,
     (struct transfer_thread * thread, void (*cb)(struct env_post *ended), void *data))
{
    thread->ended.data = data;
    if (cb != NULL) {
        env_post(thread->env, &thread->ended, cb);
    }
}

WRAP(void, transfer_thread_join, (struct transfer_thread * thread))
{
    (void)thread;
}

/* --- Metrics, through which the parts of a node report their condition --- */

static const char *labels_of_node(const char *labels, char ret_labels[TEXT_SIZE])
{
    if (sim.running == NULL) {
        return labels;
    }
    (void)snprintf(ret_labels, TEXT_SIZE, "process=\"%u.%u\",%s", sim.running->machine->id,
                   sim.running->life, labels);
    return ret_labels;
}

WRAP(struct metric *, metric_gauge, (const char *name, const char *labels, const char *help))
{
    char own[TEXT_SIZE];
    return __real_metric_gauge(name, labels_of_node(labels, own), help);
}

WRAP(struct metric *, metric_time_gauge, (const char *name, const char *labels, const char *help))
{
    char own[TEXT_SIZE];
    return __real_metric_time_gauge(name, labels_of_node(labels, own), help);
}

WRAP(struct metric *, metric_counter, (const char *name, const char *labels, const char *help))
{
    char own[TEXT_SIZE];
    return __real_metric_counter(name, labels_of_node(labels, own), help);
}

/* --- The operational log, with the simulated time and the node --- */

WRAP(void, log_never_wait, (void))
{
}

__attribute__((format(printf, 3, 0))) static void say_event(unsigned node, const char *event,
                                                            const char *fmt, va_list args)
{
    char fields[TEXT_SIZE];
    (void)str_vshorten(fields, sizeof(fields), fmt, args);
    sim_say("n%u %s %s", node, event, fields);
}

WRAP(void, log_event, (enum log_level level, const char *event, const char *fmt, ...))
{
    if (!sim.options.verbose || level == LOG_DEBUG) {
        return;
    }
    va_list args;
    va_start(args, fmt);
    say_event(sim.running != NULL ? sim.running->machine->id : 0, event, fmt, args);
    va_end(args);
}
