/* Replaces the process `weir worker`, whose threads would make runs differ. It runs the worker's
 * packager and sink for the source, on its node's loop. It makes no other renditions. */
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "base/process.h"
#include "media/worker/sink.h"
#include "streams.h"
#include "wrap.h"

#define DELAY_NS   (2 * SIM_MS)
#define READ_BYTES (64 << 10)

struct worker {
    struct list link;
    struct process *loop;
    struct process_events events;
    struct outlet outlet; /* writes to a file in memory */
    off_t n_delivered;    /* of that file's bytes */
    struct event delivery, death;
    bool is_read;
    struct packager *packager;
    struct sink sink;
};

static struct list workers = {&workers, &workers};

/* base/process.h and sim.h each have a `struct process`. */
static struct worker *worker_of(struct process *child)
{
    return (struct worker *)(void *)child;
}

/* --- Output --- */

static void deliver_soon(struct worker *w);

static void on_delivery(struct event *event)
{
    static uint8_t bytes[READ_BYTES];
    struct worker *w = event->data;
    ssize_t n = pread(w->outlet.fd, bytes, sizeof(bytes), w->n_delivered);
    require(n > 0, "reading a worker's output");
    w->n_delivered += n;
    deliver_soon(w);
    w->events.read(w->events.data, bytes, (size_t)n);
}

static void deliver_soon(struct worker *w)
{
    if (w->is_read && w->delivery.at == 0 && lseek(w->outlet.fd, 0, SEEK_CUR) > w->n_delivered) {
        event_at(&w->delivery, w->loop, sim.now_ns + DELAY_NS, on_delivery, w);
    }
}

/* --- Input; each returns false for a frame that the real worker would refuse --- */

static bool start(struct worker *w, const struct wire_frame *f)
{
    struct wire_start *m = &w->outlet.start;
    if (w->packager != NULL || wire_get_start(f, m) != 0) {
        return false;
    }
    const struct packager_options options = {m->part_ticks, m->segment_ticks, m->first_msn[0],
                                             m->has_even_parts, m->gop_ticks};
    const struct packager_events events = {&w->sink, sink_config, sink_part};
    dates_init(&w->outlet.dates, m->wall_ms);
    sink_init(&w->sink, &w->outlet, 0);
    require(packager_new(&options, &events, &w->packager) == 0, "starting a packager");
    packager_set_target(w->packager,
                        m->target_duration_ms != 0 ? m->target_duration_ms : m->first_target_ms);
    return true;
}

static bool finish(struct worker *w)
{
    struct bytes end;
    if (packager_finish(w->packager, NULL) != 0) {
        return false;
    }
    bytes_init(&end, WIRE_HEADER_SIZE);
    wire_put_empty(&end, WIRE_END);
    return outlet_send(&w->outlet, &end) == 0;
}

static bool take_frame(struct worker *w, const struct wire_frame *f)
{
    struct wire_video video;
    struct wire_audio audio;
    struct wire_date date;
    switch (f->type) {
    case WIRE_START:
        return start(w, f);
    case WIRE_VIDEO_CONFIG:
        return packager_video_config(w->packager, f->payload, f->len, NULL) == 0;
    case WIRE_AUDIO_CONFIG:
        return packager_audio_config(w->packager, f->payload, f->len, NULL) == 0;
    case WIRE_VIDEO:
        return wire_get_video(f, &video) == 0 && packager_video(w->packager, &video, NULL) == 0;
    case WIRE_AUDIO:
        return wire_get_audio(f, &audio) == 0 && packager_audio(w->packager, &audio, NULL) == 0;
    case WIRE_DATE:
        return wire_get_date(f, &date) == 0 && outlet_set_date(&w->outlet, &date) == 0;
    case WIRE_FINISH:
        return finish(w);
    default:
        return f->type == WIRE_WATCH;
    }
}

/* --- Crashes --- */

static void on_death(struct event *event)
{
    struct worker *w = event->data;
    w->is_read = false;
    event_cancel(&w->delivery);
    w->events.exited(w->events.data, 0, SIGKILL);
}

void workers_kill(void)
{
    LIST_FOREACH(it, &workers)
    {
        struct worker *w = list_entry(it, struct worker, link);
        event_at(&w->death, w->loop, sim.now_ns, on_death, w);
    }
}

/* --- base/process.h --- */

/* Without shared memory, pictures are copied like all other frames. */
WRAP(struct pool *, pool_new, (void))
{
    return NULL;
}

WRAP(int, process_spawn,
     (struct env * env, const char *verb, const char *const *variables,
      struct process_shared shared, const struct process_events *events,
      struct process **ret_process))
{
    (void)variables;
    (void)shared;
    int fd = memfd_create("worker", MFD_CLOEXEC);
    require(fd >= 0 && strcmp(verb, "worker") == 0, "starting a child process");
    struct worker *w = sim_alloc(sizeof(*w));
    w->loop = process_of(env);
    w->events = *events;
    w->is_read = true;
    outlet_init(&w->outlet, fd);
    list_push_back(&workers, &w->link);
    *ret_process = (void *)w;
    return 0;
}

/* The transcode role writes whole frames. */
WRAP(int, process_write, (struct process * child, const uint8_t *data, size_t n))
{
    struct wire_frame f;
    for (size_t at = 0; at < n; at += f.size) {
        require(wire_next(data + at, n - at, &f, NULL) == 1 && take_frame(worker_of(child), &f),
                "packaging a frame");
    }
    deliver_soon(worker_of(child));
    return 0;
}

WRAP(size_t, process_queued_bytes, (const struct process *child))
{
    (void)child;
    return 0;
}

WRAP(struct process_activity, process_activity, (const struct process *child))
{
    (void)child;
    return (struct process_activity){0};
}

WRAP(long, process_pid, (const struct process *child))
{
    (void)child;
    return 0;
}

WRAP(void, process_set_reading, (struct process * child, bool is_reading))
{
    worker_of(child)->is_read = is_reading;
    event_cancel(&worker_of(child)->delivery);
    deliver_soon(worker_of(child));
}

WRAP(void, process_free, (struct process * child))
{
    struct worker *w = worker_of(child);
    if (w == NULL) {
        return;
    }
    list_remove(&w->link);
    event_cancel(&w->delivery);
    event_cancel(&w->death);
    if (w->packager != NULL) {
        packager_free(w->packager);
        sink_close(&w->sink);
    }
    (void)close(w->outlet.fd);
    outlet_close(&w->outlet);
    free(w);
}
