/* Inside of nodes/maintenance/recordings. */
#ifndef NODES_MAINTENANCE_RECORDINGS_PRIV_H
#define NODES_MAINTENANCE_RECORDINGS_PRIV_H

#include "base/bandwidth.h"
#include "base/fiber/routine.h"
#include "base/logging.h"
#include "base/map.h"
#include "base/metrics.h"
#include "nodes/homes/homes.h"
#include "nodes/maintenance/recordings/pack_backlog.h"
#include "nodes/maintenance/recordings/recordings.h"
#include "nodes/runtime/task_queue.h"
#include "proto/accounts.pb-c.h"
#include "proto/calls/media.pb-c.h"
#include "store/store.h"
#include "views/recording/recording.h"

/* --- erase.c: removes cut, deleted and moved media from this node --- */

struct erase {
    struct recordings *recordings;
    struct routine routine;
    void *folders;     /* tree of all that have had such media */
    struct list queue; /* those to look at */
    bool is_loaded, is_idle;
    struct metric *pending;
};
int erase_open(struct recordings *r, struct error *err);
void erase_broadcast(struct recordings *r, const char *channel, uint64_t broadcast);
/* Reads from the view again what must be erased. */
void erase_reload(struct recordings *r);
/* For each object that the store has created or packed. */
void erase_note_file(struct recordings *recordings, const char *object);
/* After its routine is closed. */
void erase_free(struct recordings *r);

/* --- packer.c: packs the files of finished recordings on this node --- */

struct packer {
    struct recordings *recordings;
    struct routine routine;
    struct pack_backlog backlog;
    const char *object; /* that the store is packing; NULL: none */
    struct bandwidth pace;
    struct log_throttle complaints;
    struct metric *files, *bytes, *errors, *rounds;
};
int packer_open(struct recordings *r, struct error *err);
/* As erase_note_file. */
void packer_note_file(struct recordings *r, const char *object);
/* After routine_close of its routine. */
void packer_close(struct recordings *r);

/* --- export.c, move.c --- */

/* An erasure in the bucket has a queue of its own, so that it waits for no move. */
extern const struct task_work export_work, move_work, bucket_erase_work;
void recordings_log_task(const struct task *t, const char *event, int status);

/* --- retention.c: deletes what is too old or too much --- */

/* As `ended_ms`: live viewers still need the broadcast. It counts for sizes, but is never chosen. */
#define RETENTION_IN_USE INT64_MAX

/* A broadcast that limits apply to. */
struct old {
    char channel[NAME_LEN_MAX + 1];
    uint64_t broadcast, bytes;
    int64_t ended_ms;
    int64_t min_age_ms, limits_version, trash_offset; /* for its BroadcastDelete */
    bool deletes, moves;
    bool goes_anyway; /* it is deleted under any limits */
    /* Of its cached renditions: */
    int64_t cache_bytes; /* for the shares. 0 if Weir would not encode them again */
    int64_t cache_disk_bytes;
    int64_t used_ms; /* for its LadderEvict. RETENTION_IN_USE: they can't be evicted */
    bool evicts;
    /* For the site's size: */
    bool is_of_clips; /* no broadcast, but what clips keep of a deleted one */
    char owner[NAME_LEN_MAX + 1];
    uint64_t account_bytes; /* that are left when its turn comes */
};
/* What a disk lacks. */
struct shortage {
    int64_t bytes;
    int64_t urgent_bytes; /* of these; for them, even renditions with viewers go */
};
/* How many of the oldest have to go; sorts the list, oldest first. Pure. */
size_t retention_choose(struct old *list, size_t n, int64_t now_ms, int64_t keep_ms,
                        uint64_t bytes_max);

/* Size limits; 0: none. A channel has the lower one of its owner's limit and its quota. */
uint64_t retention_site_bytes(const Weir__SiteLimits *site);
uint64_t retention_channel_bytes(const Weir__SiteLimits *site, const Weir__ChannelLimits *l);

struct retention {
    struct recordings *recordings;
    struct task_queue *queue;
    struct view_listener accounts;
    struct env_timer timer;
    uint64_t due_ns;     /* of the next round; UINT64_MAX: none is planned */
    uint64_t allowed_ns; /* the earliest time for it */
    bool wanted;         /* a round for the site's size is due */
    bool left;           /* a long broadcast may be deleted in part only */
    bool wanted_in[CONFIG_PARTITIONS_MAX], served[CONFIG_PARTITIONS_MAX];
    struct homes_listener homes;
    struct list listings; /* of sizes.c */
    struct list previews;
};
int retention_open(struct recordings *r, struct error *err);
/* For every accepted record of `lifecycle`. */
void retention_event(struct recordings *r, const struct view_event *event);
/* The next round is due in `us` at the latest. */
void retention_plan(struct retention *r, uint64_t us);
void retention_close(struct recordings *r);

/* --- running.c: divides long streams --- */

/* True when a running broadcast must be divided. `bytes_max` 0: no limit. Pure. */
bool running_is_due(enum lifecycle_origin origin, struct lifecycle_size size, uint64_t bytes_max);
/* For every accepted record of `lifecycle`. */
void running_event(struct recordings *r, const struct view_event *event);
/* For every accepted AudienceSet. */
void running_audience_changed(struct recordings *r, const Weir__AudienceSet *m);
void running_close(struct recordings *r);

/* --- survey.c: chooses the recordings --- */

#define SURVEY_ALL UINT32_MAX
struct survey {
    struct retention *retention;
    const struct node *node;
    uint32_t partition; /* of the homes; SURVEY_ALL: the list comes from sizes.c */
    Weir__SiteLimits site;
    const Weir__ProposedLimits *proposed; /* NULL: the stored limits apply */
    const char *channel;                  /* NULL: all */
    struct lifecycle_place place;
    struct old *list; /* the caller frees it */
    size_t n, cap;
};
void survey_init(struct survey *s, struct retention *r, uint32_t partition);
/* Borrows the limits, which may be NULL. */
void survey_propose(struct survey *s, const Weir__ProposedLimits *proposed);
/* Lists some recordings. 1: there are more; 0: that was the end. */
int survey_page(struct survey *s);
/* NULL: out of memory. */
struct old *survey_add(struct survey *s);
/* Applies all limits but the site's size. */
void survey_choose(struct survey *s);
void survey_choose_by_size(struct survey *s);
/* After survey_choose. */
void survey_choose_for_disk(struct survey *s, struct shortage *shortage);
/* Adds those that a limit has chosen. */
void survey_count_erased(const struct survey *s, Weir__ErasurePreviewReply *sum);

/* --- eviction.c: chooses the recordings that lose their cached renditions ---
 *
 * These set `evicts`, least recently used first, and sort the list. Those that were used after
 * `idle_ms` have viewers. Pure. */

/* Evicts none that have viewers. False: so the rest still exceeds the share. */
bool eviction_choose_for_share(struct old *list, size_t n, int64_t share_bytes, int64_t idle_ms);
/* Subtracts what it frees. */
void eviction_choose_for_disk(struct old *list, size_t n, struct shortage *shortage,
                              int64_t idle_ms);

/* --- site_size.c --- */

void site_size_find_owner(const struct node *node, struct old *o);
/* Sets `deletes`, and sorts the list. `bytes_max` 0: no limit. Pure. */
void site_size_choose(struct old *list, size_t n, uint64_t bytes_max);

/* --- preview.c, use_calls.c --- */

void preview_open(struct retention *r);
void preview_close(struct retention *r);
int use_calls_open(struct recordings *r, struct error *err);
void use_calls_close(struct recordings *r);

/* --- sizes.c: the recordings of a partition, for the site's size limit --- */

void sizes_open(struct retention *r);
void sizes_close(struct retention *r);
/* Adds the recordings of a reply. WEIR_EPROTO, WEIR_ENOMEM. */
int sizes_add(struct survey *s, uint32_t partition, const Weir__RecordingSizesReply *reply);

/* --- space.c: warns before the disk is full, and asks for evictions before that --- */

struct disk_room {
    int64_t free;     /* above the reserve for live video; may be negative */
    int64_t headroom; /* of that, which cached renditions must leave */
};
/* False: it is unknown. */
bool space_room(const struct config *config, struct disk_room *ret_room);

enum space_state { SPACE_ENOUGH, SPACE_LOW, SPACE_FULL };
/* Low: less than twice the limit. Pure. */
enum space_state space_judge(uint64_t free_bytes, uint64_t limit_bytes);
struct space {
    struct recordings *recordings;
    struct env_timer timer;
    enum space_state state;
    struct call *call;
    bool has_uploads;         /* they may need more than the free space shows */
    bool was_below_reserve;   /* at the last check */
    struct shortage shortage; /* the next rounds of retention make this room */
};
int space_open(struct recordings *r, struct error *err);
/* An upload was announced. */
void space_note_upload(struct recordings *r);
void space_close(struct recordings *r);

struct recordings {
    struct node *node;
    struct space space;
    struct view_listener listener;
    struct erase erase;
    struct packer packer;
    struct retention retention;
    struct tally *tally;
    struct list use_queries;
    struct map due_reruns; /* of running.c, by channel */
    struct task_queue *exports, *moves, *erasures;
    unsigned n_closing; /* queues and routines */
    void (*stop_cb)(void *data);
    void *stop_data;
};

#endif
