/* Lifecycle: the publishers, transcode workers and parts of every channel, from the topic
 * `lifecycle`. The fold (lifecycle.c) owns the stored state; these are the queries. Loop thread of
 * the views.
 *
 * Rules, all decided in log order (proto/lifecycle.proto):
 * - The newest SessionClaim owns the channel; its offset is the session's epoch. One that names a
 *   session to follow counts only directly after that session. It continues the running broadcast,
 *   else starts one. It closes every open segment as it is; the renditions continue with the next
 *   number after a discontinuity. Live playlists omit that if the session joins the previous one.
 * - A TranscodeAssign of the current session creates a worker; its offset is the worker's epoch.
 * - RenditionStart, PartCommitted, Thumbnail count only from the current worker. A part must be
 *   exactly the next (msn, part) of a rendition that this worker has started. A worker that takes
 *   over in the middle of a segment starts with that segment's number and commits from the next
 *   part on; numbers never go back.
 * - A paused rendition skips numbers: it continues with part 0 of any later segment.
 * - BroadcastEnd of the current session closes open segments and makes the broadcast a VOD. One for
 *   a timeout counts only without activity since its sender's view.
 * - BroadcastDivide of the current worker does the same, but the channel stays live with a new
 *   broadcast. A stream is such a series of broadcasts; most have only one.
 * - So does a SessionClaim of another input. A show is a stream's run of broadcasts from encoders,
 *   from a camera, or of reruns. Followers, webhooks and the room learn of each show (show.c).
 * - A worker may publish parts before the log has them (journal.h). If some may be lost, all
 *   renditions skip numbers, the source too.
 *
 * Live channels are kept in memory with a ring of their newest segments, so that rendering a
 * playlist reads nothing; everything else is read from the store. Pointers to live state are valid
 * until the next loop iteration. */
#ifndef VIEWS_LIFECYCLE_LIFECYCLE_H
#define VIEWS_LIFECYCLE_LIFECYCLE_H

#include "base/map.h"
#include "views/views.h"

#define LIFECYCLE_TITLE_MAX      560
#define LIFECYCLE_CATEGORY_MAX   64
#define LIFECYCLE_NODE_MAX       63
#define LIFECYCLE_ENCODER_MAX    128
#define LIFECYCLE_REASON_MAX     32
#define LIFECYCLE_NAME_MAX       16 /* rendition: [a-z0-9]{1,16}, not "master", "vod", "thumb" */
#define LIFECYCLE_CODECS_MAX     64
#define LIFECYCLE_OBJECT_MAX     81 /* "<16 hex>/<[a-z0-9_-][a-z0-9._-]{0,63}>" */
#define LIFECYCLE_NODES_MAX      8
#define LIFECYCLE_RENDITIONS_MAX 16  /* half as many below rules level 5 */
#define LIFECYCLE_PARTS_MAX      256 /* of one segment; a worker must roll before */
#define LIFECYCLE_RING_SEGMENTS  64
#define LIFECYCLE_NO_EPOCH       (-1)

/* Reason of a broadcast ended by an operator. Its encoder is refused for a minute, because encoders
 * reconnect by themselves. */
#define LIFECYCLE_REASON_OPERATOR "operator"
/* Reason of a broadcast whose stream continues in the next one. */
#define LIFECYCLE_REASON_DIVIDED "divided"
/* Reason of a recording that was never live (views/upload/upload.h). */
#define LIFECYCLE_REASON_UPLOAD "upload"

/* A claim has these before its encoder's name (nodes/ingest/rank.h). */
#define LIFECYCLE_LABEL_CAMERA      "[pull] "
#define LIFECYCLE_LABEL_PLACEHOLDER "[placeholder] "

/* Bytes [position, position + size) of an object, and the nodes that hold them. Without nodes, it
 * is in the bucket. */
struct lifecycle_object {
    char name[LIFECYCLE_OBJECT_MAX + 1];
    uint64_t position, size;
    bool has_crc; /* false for init segments and thumbnails of older records */
    uint32_t crc32c;
    unsigned n_nodes;
    char nodes[LIFECYCLE_NODES_MAX][LIFECYCLE_NODE_MAX + 1];
};

struct lifecycle_part {
    uint32_t duration_us, size, crc32c;
    uint64_t position;
    uint32_t extent; /* index of its extent in the segment */
    bool independent;
    bool is_pending; /* its nodes hold it only in memory (pending.h) */
};
/* Neighbouring parts in one object on the same nodes. */
struct lifecycle_extent {
    unsigned n_nodes;
    const char *object;
    const char *nodes[LIFECYCLE_NODES_MAX];
    char *text; /* memory of the strings; owned */
};
/* Why a recording lacks video that was live. Stored. */
enum lifecycle_gap_reason {
    GAP_NONE,
    GAP_NO_SPACE,  /* the disks were full */
    GAP_NO_MEMORY, /* it waited for the disks until the memory budget was spent */
    GAP_LOST,      /* the nodes that held it have failed */
    LIFECYCLE_GAP_REASONS
};

/* What a later session needs to join a part, as in PartCommitted. */
struct lifecycle_ends {
    uint32_t init_crc32c; /* 0: unknown */
    int32_t video_ticks, audio_ticks;
};

struct lifecycle_segment {
    uint64_t msn;
    int64_t start_us; /* on the broadcast's timeline */
    int64_t wall_ms;
    uint64_t duration_us, size;
    uint32_t init;            /* number of its init segment */
    uint32_t discontinuities; /* of the rendition so far, its own included; joins don't count */
    bool discontinuity, complete;
    bool joins; /* that discontinuity is only a new session: encoding and times continue */
    struct lifecycle_ends ends;           /* of its last part */
    bool ends_pause;                      /* only set in a journal */
    bool is_borrowed;                     /* by a preview, which frees only its own segments */
    bool removed;                         /* by a cut or a deletion: its bytes must not be used */
    bool is_late_gap;                     /* it was pending, so the sums include its bytes */
    enum lifecycle_gap_reason unrecorded; /* of any of its parts */
    int64_t us_before, bytes_before;      /* sums of the rendition's earlier segments */
    int64_t append_ms;                    /* of its last part */
    uint32_t waited_ms;                   /* that part was published so much earlier */
    uint64_t earlier_broadcast;           /* in a ring: the one that has it; 0: the running one */
    unsigned n_parts, n_extents;
    struct lifecycle_part *parts;
    struct lifecycle_extent *extents;
};

/* True if live playlists have a discontinuity before it. */
static inline bool lifecycle_segment_breaks(const struct lifecycle_segment *s)
{
    return s->discontinuity && !s->joins;
}

/* False: recordings, clips and exports have a gap there. */
static inline bool lifecycle_segment_is_recorded(const struct lifecycle_segment *s)
{
    return !s->removed && s->unrecorded == GAP_NONE;
}

/* True if its bytes may be served. Those of an unrecorded one are only in the homes' memory, while
 * it is live. A lost one may lack parts that were published. */
static inline bool lifecycle_segment_is_playable(const struct lifecycle_segment *s)
{
    return !s->removed && s->unrecorded != GAP_LOST;
}

/* What it adds to bytes_before. */
static inline int64_t lifecycle_segment_stored_bytes(const struct lifecycle_segment *s)
{
    return s->unrecorded == GAP_NONE || s->is_late_gap ? (int64_t)s->size : 0;
}

static inline bool lifecycle_segment_is_pending(const struct lifecycle_segment *s)
{
    for (unsigned i = 0; i < s->n_parts; i++) {
        if (s->parts[i].is_pending) {
            return true;
        }
    }
    return false;
}

#define LIFECYCLE_FORMATS_CODECS_MAX 160

/* Covers several formats of a rendition (formats.h). */
struct lifecycle_formats {
    uint32_t width, height;                        /* the largest */
    uint32_t frame_rate_milli;                     /* the highest */
    char codecs[LIFECYCLE_FORMATS_CODECS_MAX + 1]; /* each once, between commas */
};

struct lifecycle_rendition {
    uint32_t id; /* the number in records: 0 source, 1 lower rendition, ... */
    char name[LIFECYCLE_NAME_MAX + 1];
    char codecs[LIFECYCLE_CODECS_MAX + 1];
    uint32_t width, height, frame_rate_milli, bandwidth;
    struct lifecycle_formats earlier;            /* the formats before that one ... */
    uint64_t format_msn;                         /* ... which begins here; 0: there were none */
    uint32_t part_target_ms, target_duration_ms; /* as first declared: constant for a broadcast */
    uint32_t peak_bandwidth; /* highest of its complete segments, bits per second */
    bool dependent;          /* a segment started without a key frame */
    uint8_t traits;          /* of any of its segments: enum rendition_trait */
    uint32_t init;           /* number of the newest init segment */
    char init_object[LIFECYCLE_OBJECT_MAX + 1]; /* "": not started in this broadcast */
    int64_t worker_epoch, session_epoch;        /* the worker and session that last started it */
    uint64_t start_msn;                         /* first segment of that start */
    bool start_discontinuity;
    bool start_skips;   /* with that, in the same session: a jump of the timeline is lost video */
    bool start_joins;   /* with that: the segment joins */
    bool session_joins; /* the session that last started it has joined the previous one */
    bool is_paused, has_paused; /* now; at any time of the stream, so it may lack segments */
    /* The next part is (next_msn, next_part); next_part > 0: segment next_msn is open. */
    uint64_t next_msn;
    uint32_t next_part;
    int64_t end_us; /* end of its newest part on the timeline */
    uint64_t step;  /* of its newest record in the open journal; 0: none */
    /* Live only: the newest segments, oldest first; the last one may be open. */
    unsigned n_segments;
    struct lifecycle_segment *segments[LIFECYCLE_RING_SEGMENTS];
};

struct lifecycle_thumbnail {
    struct lifecycle_object object; /* size 0: none */
    uint32_t width, height;
    uint64_t msn;
};

/* A broadcast in the trash is hidden, but keeps its files. */
struct lifecycle_trash {
    int64_t offset; /* of the record that has put it there; 0: it is not in the trash */
    int64_t since_ms, until_ms;
    bool by_staff;
    char by[NAME_LEN_MAX + 1];
};

/* Where a broadcast's video comes from. Stored. */
enum lifecycle_origin {
    ORIGIN_LIVE,
    ORIGIN_RERUN, /* it is erased after its end */
    ORIGIN_RECORDED_RERUN,
    LIFECYCLE_ORIGINS
};

struct lifecycle_broadcast {
    uint64_t id;
    int64_t started_ms, ended_ms; /* ended_ms 0: still running */
    int64_t since_ms;             /* start of its show: earlier after a division */
    int64_t start_offset;         /* of its first claim */
    int64_t duration_us;          /* set when it has ended; 0: no video is recorded */
    enum lifecycle_origin origin;
    bool is_camera; /* a pulled source; known from rules level 15 on */
    char reason[LIFECYCLE_REASON_MAX + 1];
    struct lifecycle_thumbnail thumbnail;
    struct lifecycle_trash trash;
};

static inline bool lifecycle_is_rerun(const struct lifecycle_broadcast *b)
{
    return b->origin != ORIGIN_LIVE;
}

/* True for one that has ended with video, and is meant to stay. */
static inline bool lifecycle_is_recording(const struct lifecycle_broadcast *b)
{
    return b->ended_ms != 0 && b->duration_us > 0 && b->origin != ORIGIN_RERUN;
}
bool lifecycle_is_upload(const struct lifecycle_broadcast *broadcast);
/* Queries omit such a one, like those in the trash. */
bool lifecycle_is_unfinished_upload(const struct lifecycle_broadcast *broadcast);

/* The journal of a channel's worker (journal.h). */
struct lifecycle_journal {
    bool is_open;
    uint32_t version; /* of its members; 0: this worker has opened none */
    unsigned quorum, n_members;
    struct lifecycle_member {
        char node[LIFECYCLE_NODE_MAX + 1];
        uint64_t incarnation;
    } members[LIFECYCLE_NODES_MAX];
};

/* A live channel: it has a claim, and its broadcast has not ended. */
struct lifecycle_channel {
    char name[NAME_LEN_MAX + 1];
    uint32_t partition;
    struct lifecycle_broadcast broadcast;
    uint64_t first_broadcast;          /* identifies the stream across divisions */
    int64_t since_ms;                  /* start of that broadcast */
    uint64_t show;                     /* the first broadcast of the present show */
    int64_t session_epoch, session_ms; /* offset and append time of the newest claim */
    char session_node[LIFECYCLE_NODE_MAX + 1];
    char encoder[LIFECYCLE_ENCODER_MAX + 1];
    int64_t worker_epoch, worker_ms; /* LIFECYCLE_NO_EPOCH: no worker in this session yet */
    char worker_node[LIFECYCLE_NODE_MAX + 1];
    struct lifecycle_journal journal;
    uint64_t floor_msn; /* after an incomplete journal, live playlists begin here; else 0 */
    uint32_t floor_init, floor_discontinuities; /* the numbers that go with it */
    bool has_cuts_ahead;                        /* of video that the log lacks */
    int64_t part_ms;                            /* append time of the newest part; 0: none yet */
    int64_t end_us;   /* end of the timeline: where a new session continues */
    int64_t cut_us;   /* end of the last cut on the timeline; 0: none */
    uint64_t version; /* grows with every accepted record; differs between nodes */
    unsigned n_renditions;
    struct lifecycle_rendition *renditions[LIFECYCLE_RENDITIONS_MAX]; /* by id */
    struct map_link link;
};

/* Where a new session continues the timeline. The first one leaves room for times to step back. */
static inline int64_t lifecycle_session_start_ms(const struct lifecycle_channel *c)
{
    return c->end_us > 0 ? (c->end_us + 999) / 1000 : 1000;
}

struct lifecycle_copy {
    uint64_t broadcast;
    const struct lifecycle_copy *next;
};

/* Extra data for listeners of VIEW_LIFECYCLE; accepted records only. These are copies, because the
 * live state may be newer: listeners run after the whole batch was folded. */
struct lifecycle_outcome {
    const char *channel;
    uint64_t broadcast;
    uint64_t first;     /* with `ended`: the first broadcast of the stream */
    uint64_t divided;   /* the broadcast that a division has ended; else 0 */
    uint64_t past_show; /* the show that this record has ended; else 0 */
    bool is_rerun;      /* of a claim */
    bool began;         /* the broadcast began with this record */
    bool ended;         /* the broadcast ended with this record */
    bool deleted;       /* this record deleted it, perhaps not all keys ... */
    bool more;          /* ... then another one must follow */
    bool removed;       /* a cut or a deletion: rendered answers are outdated */
    bool changed_track; /* its captions, added renditions, chapters or thumbnail have changed */
    bool changed_cues;  /* by a cue, a file, a correction or recognition; not set by removals */
    bool discards;      /* files of the broadcast may no longer be needed */
    bool has_rendition; /* RenditionStart and PartCommitted */
    bool is_pending;    /* of a PartCommitted */
    uint32_t rendition;
    enum lifecycle_gap_reason gap; /* a gap of the recording begins with this record */
    bool changes_no_video;         /* a follow, a rate, a cue or an upload's progress */
    uint64_t other_with_cues; /* beside a division, the second broadcast whose cues have changed */
    /* Reruns that it has cut, hidden or shown again. Treat each as `removed` and `discards`. */
    const struct lifecycle_copy *copies;
};

struct lifecycle_info {
    char title[LIFECYCLE_TITLE_MAX + 1], category[LIFECYCLE_CATEGORY_MAX + 1];
    uint32_t peak_viewers; /* most at once */
    uint64_t views;        /* different persons */
};
/* WEIR_ENOTFOUND: nothing is known; *ret_info is empty. */
int lifecycle_info(struct views *views, const char *channel, uint64_t broadcast,
                   struct lifecycle_info *ret_info);

/* People watching over the time of a broadcast: one figure for each step, the highest in it. Steps
 * are a minute long, and twice as long each time that there are too many. */
#define LIFECYCLE_STEP_MS     60000
#define LIFECYCLE_FIGURES_MAX 1440
struct lifecycle_viewers {
    uint32_t step_ms;
    uint32_t now; /* the newest figure reported */
    uint32_t n;
    uint32_t figures[LIFECYCLE_FIGURES_MAX];
};
/* Up to the broadcast's end, or its newest part. WEIR_ENOTFOUND: no such broadcast. */
int lifecycle_viewers(struct views *views, const char *channel, uint64_t broadcast,
                      struct lifecycle_viewers *ret_viewers);

/* NULL when the channel is not live. */
const struct lifecycle_channel *lifecycle_live(struct views *views, const char *channel);
/* All live channels, in no order; a non-zero result of cb ends the walk and is returned. */
typedef int (*lifecycle_live_cb)(void *data, const struct lifecycle_channel *channel);
int lifecycle_live_each(struct views *views, lifecycle_live_cb cb, void *data);
size_t lifecycle_live_count(struct views *views);
/* The running broadcast so far, with its cuts. */
struct lifecycle_size {
    int64_t us;     /* of the source */
    uint64_t bytes; /* of the renditions that are not on demand */
};
struct lifecycle_size lifecycle_live_size(const struct lifecycle_channel *channel);
/* False while the broadcast has no video, or a cut may still grow. */
bool lifecycle_can_divide(const struct lifecycle_channel *channel);
/* The broadcast on the other side of a division. 0: none, or it is deleted or in the trash. */
enum lifecycle_side { LIFECYCLE_BEFORE, LIFECYCLE_AFTER };
uint64_t lifecycle_neighbour(struct views *views, const char *channel, uint64_t broadcast,
                             enum lifecycle_side side);
/* Value for SessionClaim.follows, to follow the current session; NULL: not live. */
uint64_t lifecycle_claim_follows(const struct lifecycle_channel *channel);
/* Append time of the newest claim or part. */
int64_t lifecycle_active_ms(const struct lifecycle_channel *channel);

/* By name; NULL: no such rendition. */
const struct lifecycle_rendition *lifecycle_rendition_find(const struct lifecycle_channel *channel,
                                                           const char *name);
/* By the number in records. */
const struct lifecycle_rendition *lifecycle_rendition_by_id(const struct lifecycle_channel *channel,
                                                            uint32_t id);
/* False for a rendition of earlier sessions that this one has not started. */
bool lifecycle_rendition_current(const struct lifecycle_channel *channel,
                                 const struct lifecycle_rendition *rendition);
/* The growing segment; NULL when the newest one is complete. */
const struct lifecycle_segment *lifecycle_open_segment(const struct lifecycle_rendition *rendition);
/* Time from which a new worker needs input again: the earliest start of an open segment among the
 * session's renditions, else the end of the timeline. */
int64_t lifecycle_resume_us(const struct lifecycle_channel *channel);
/* Bits per second of a segment, 0 for one without a duration. */
uint32_t lifecycle_segment_bandwidth(const struct lifecycle_segment *segment);
/* A part of a segment as a range of its object. */
void lifecycle_part_object(const struct lifecycle_segment *segment, unsigned part,
                           struct lifecycle_object *ret_object);

/* Stored state, also of ended broadcasts, but without those in the trash. 0, WEIR_ENOTFOUND,
 * WEIR_EUNAVAILABLE (the topic is still unknown), or an error of the store. */
int lifecycle_broadcast(struct views *views, const char *channel, uint64_t broadcast,
                        struct lifecycle_broadcast *ret_broadcast);
/* Newest first, including the running one; a non-zero result of cb ends the walk and is
 * returned. */
typedef int (*lifecycle_broadcast_cb)(void *data, const struct lifecycle_broadcast *broadcast);
int lifecycle_broadcasts(struct views *views, const char *channel, lifecycle_broadcast_cb cb,
                         void *data);
int lifecycle_broadcasts_with_trash(struct views *views, const char *channel,
                                    lifecycle_broadcast_cb cb, void *data);
/* Only those with a lower start_offset. */
int lifecycle_broadcasts_before(struct views *views, const char *channel, int64_t start_offset,
                                lifecycle_broadcast_cb cb, void *data);
/* By id; n_segments is 0. */
typedef int (*lifecycle_rendition_cb)(void *data, const struct lifecycle_rendition *rendition);
int lifecycle_renditions(struct views *views, const char *channel, uint64_t broadcast,
                         lifecycle_rendition_cb cb, void *data);
typedef int (*lifecycle_segment_cb)(void *data, const struct lifecycle_segment *segment);
/* All segments of a rendition, oldest first, or newest first when `reverse`. */
int lifecycle_segments(struct views *views, const char *channel, uint64_t broadcast,
                       uint32_t rendition, bool reverse, lifecycle_segment_cb cb, void *data);
/* Oldest first, from number `msn` on. */
int lifecycle_segments_from(struct views *views, const char *channel, uint64_t broadcast,
                            uint32_t rendition, uint64_t msn, lifecycle_segment_cb cb, void *data);
/* One segment, from the ring or the store. If it exists, cb runs once, and its result is
 * returned. */
int lifecycle_segment(struct views *views, const char *channel, uint64_t broadcast,
                      uint32_t rendition, uint64_t msn, lifecycle_segment_cb cb, void *data);
int lifecycle_init(struct views *views, const char *channel, uint64_t broadcast, uint32_t rendition,
                   uint32_t init, struct lifecycle_object *ret_object);

/* Deleted broadcasts of a partition with an id above `after`, so that a node can remove their media
 * after an absence. A non-zero result of cb ends the walk and is returned. `more`: keys are left
 * for another BroadcastDelete. */
typedef int (*lifecycle_deleted_cb)(void *data, const char *channel, uint64_t broadcast, bool more);
int lifecycle_deleted(struct views *views, uint32_t partition, uint64_t after,
                      lifecycle_deleted_cb cb, void *data);

/* All broadcasts, in pages; `place` as below. cb gets the channel and the broadcast. */
typedef int (*lifecycle_listed_cb)(void *data, const char *channel,
                                   const struct lifecycle_broadcast *broadcast);
struct lifecycle_place;
/* With those in the trash. */
int lifecycle_listed(struct views *views, struct lifecycle_place *place, unsigned max,
                     lifecycle_listed_cb cb, void *data);
int lifecycle_listed_of(struct views *views, const char *channel, struct lifecycle_place *place,
                        unsigned max, lifecycle_listed_cb cb, void *data);

/* All objects that belong on the nodes' disks, in pages, to repair replicas. A place is a plain
 * value, and stays valid while the view changes; objects added before it are not visited. Zeroed:
 * the start. */
struct lifecycle_place {
    uint32_t partition;
    unsigned kind; /* walk_order of the table */
    unsigned key_len;
    uint8_t key[64]; /* last visited key; key_len 0: none of this kind yet */
};
/* Segments of channels from that letter on. */
struct lifecycle_place lifecycle_place_from(uint32_t partition, char letter);
/* Exactly one is set: a segment, or any other object. Borrowed. */
struct lifecycle_stored {
    const struct lifecycle_segment *segment;
    const struct lifecycle_object *object;
    bool optional; /* a picture that older versions did not repair, so it may be lost */
};
typedef int (*lifecycle_stored_cb)(void *data, const struct lifecycle_stored *stored);
/* Visits at most `max` keys from `place` on, and advances it. 1: there is more; 0: that was the
 * end; negative: an error of the store, or the result of cb (place is then before that key). */
int lifecycle_walk(struct views *views, struct lifecycle_place *place, unsigned max,
                   lifecycle_stored_cb cb, void *data);
/* The same for those objects of one broadcast that belong in the bucket. */
int lifecycle_walk_one(struct views *views, const char *channel, uint64_t broadcast,
                       struct lifecycle_place *place, unsigned max, lifecycle_stored_cb cb,
                       void *data);
/* The same for all objects of one broadcast, wherever they are. */
int lifecycle_walk_whole(struct views *views, const char *channel, uint64_t broadcast,
                         struct lifecycle_place *place, unsigned max, lifecycle_stored_cb cb,
                         void *data);

#endif
