/* Shared by lifecycle and broadcast: channels, their stream keys, publishers that compete for them,
 * readers of every edge's playlists, and the final reads of all broadcasts from every edge. Loop
 * thread.
 *
 *   process 0 .. edges-1      readers, one per edge (reader.c, editor.c; at the end: archive.c)
 *   the next ones             publishers (publisher.c)
 *   the rest                  the workload's: players */
#ifndef JEPSEN_WORKLOADS_STAGE_H
#define JEPSEN_WORKLOADS_STAGE_H

#include "jepsen/workloads/encoder.h"
#include "jepsen/workloads/hls.h"
#include "jepsen/workloads/web.h"

#define STAGE_WATCHED    2 /* channels with long broadcasts and players */
#define STAGE_BRIEF      2 /* this channel has short broadcasts, which also end during faults */
#define STAGE_CHANNELS   3
#define STAGE_RENDITIONS 2
#define STAGE_SWEEP_US   50000u
#define STAGE_GRACE_MS   60000 /* media.grace_ms of these workloads */
#define STAGE_CONFIG                                                                               \
    "log.segment_mib = 4\nlog.free_mib_min = 32\nmedia.rung_height = 72\n"                         \
    "media.grace_ms = 60000\nmedia.window_segments = 12\nmedia.pack_after_ms = 2000"

struct reader;
struct publisher;
struct archive;
struct editor;

struct stage_channel {
    unsigned number;
    char name[16], key[96];
    /* Must the next publisher resume the broadcast? Only if no proper end was in between. */
    unsigned ends, ends_at_publish; /* proper ends so far; when the last good publish began */
    bool published;
    uint64_t seen_ns;    /* when a reader last saw something new */
    char expendable[20]; /* the brief broadcast that the editor may delete; "": none */
};

struct stage {
    struct run *run;
    struct web *web;
    struct film film;
    struct stage_channel channels[STAGE_CHANNELS];
    unsigned n_channels;
    struct reader *readers;
    unsigned n_readers;
    struct publisher *publishers;
    unsigned n_publishers;
    unsigned sessions; /* number of the last one */
    struct archive *archive;
    struct editor *editor;
    struct env_timer timer;
    unsigned step; /* of creating users, channels, keys */
    bool ready;
    void (*swept)(void *data); /* every STAGE_SWEEP_US; may be NULL */
    void *data;
};

extern const char *const stage_renditions[STAGE_RENDITIONS];

/* Behaviour of publishers. */
struct stage_options {
    unsigned n_channels, n_publishers;
    bool hold;             /* until the connection breaks; else for some seconds */
    uint32_t reconnect_ms; /* delay before reconnecting */
};

/* Creates all of it, then calls run_started. */
int stage_open(struct run *run, const struct stage_options *options, struct stage *s,
               struct error *err);
void stage_close(struct stage *s);
/* The next operation of a reader or a publisher. */
void stage_next(struct stage *s, struct process *p);
/* Ends all streams properly, publishes each channel once more for a moment, then reads all edges;
 * calls run_final_done. */
void stage_final(struct stage *s);

uint64_t stage_now_ns(const struct stage *s);
const struct host *stage_host(const struct stage *s, unsigned index); /* modulo founders */
const struct host *stage_edge(const struct stage *s, unsigned index); /* hosts_edge */

#endif
