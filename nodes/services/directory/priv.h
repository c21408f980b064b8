/* Internals of the directory.
 *
 *     live channels:  the views --- feed.c ---> entries.c <--- fetch.c <--- changes.c of a home
 *     videos:         the views --- subscriptions.c ---> videos.c <-------- changes.c of a home
 *
 * directory.c gives each partition one of the two inputs. When an input begins or starts again, the
 * partition's entries become stale. They stay listed until the input has delivered everything. */
#ifndef NODES_SERVICES_DIRECTORY_PRIV_H
#define NODES_SERVICES_DIRECTORY_PRIV_H

#include "base/fiber/routine.h"
#include "base/map.h"
#include "base/scheduler.h"
#include "nodes/homes/homes.h"
#include "nodes/runtime/calls/calls.h"
#include "nodes/services/directory/bookmark.h"
#include "nodes/services/directory/directory.h"
#include "nodes/services/directory/findable.h"
#include "nodes/services/directory/live_set.h"
#include "nodes/services/journal/published.h"

#define DIRECTORY_VERSION        1 /* of Weir__DirectoryChanges; fields may be added within it */
#define DIRECTORY_SLICE_ITEMS    32
#define DIRECTORY_ANSWER_MAX     (4u << 20)
#define DIRECTORY_PAGE_ENDS      16
#define DIRECTORY_TOMBSTONES_MIN 1000 /* that a partition keeps at least */
#define DIRECTORY_PROMPT_MAX     2000 /* live channels of a site that passes on each viewer count */

/* A live channel. One that is gone stays while it is unread, or is a tombstone. */
struct directory_item {
    struct map_link link;
    struct directory_part *part; /* NULL: it is gone, and no tombstone */
    struct list in_part, in_live, in_reader, in_walk;
    char key[NAME_LEN_MAX + 1];
    uint64_t position, gist;
    Weir__DirectoryEntry *entry;
};

/* What one reader has not yet got of a served partition's videos. It begins with all of them, or
 * with the changes behind a bookmark. It may end at any time; its reader then begins a new one. */
struct directory_subscription {
    struct list link; /* the least recently used one is first */
    struct directory_part *part;
    struct findable unread;
    Weir__DirectoryBookmark *resumed; /* NULL: it began with all videos */
    struct missed_changes missed;     /* they join `unread` in slices */
    bool is_in_doubt; /* it may have passed on something wrong: no bookmark follows */

    /* changes.c, for a reader on another node */
    uint64_t source, position, used_ns;
    struct bytes page;       /* the reply that led to `position`, in case it was lost */
    struct incoming *waiter; /* for the next page; NULL: none */
    struct work work;
    /* A node of 0.4 gets only public videos, together with the live channels. */
    struct {
        bool is_on, has_clips, must_restart;
        uint64_t live_source, live_position;
    } mixed;
};

/* How far this node's reader has read a partition's videos. */
struct directory_videos {
    struct list in_unread;
    bool must_restart, must_sweep;               /* the reader has not been told yet */
    bool is_read;                                /* to the end, at least once */
    struct directory_subscription *subscription; /* INPUT_VIEWS; may be NULL */
    uint64_t answered_ns;

    /* INPUT_HOME */
    struct call *call;
    uint64_t source, position, tag;
    Weir__DirectoryChanges *page; /* NULL: it is read */
    size_t n_taken;
    bool has_failed; /* the last time */
};

enum directory_input { INPUT_NONE, INPUT_VIEWS, INPUT_HOME };

struct directory_part {
    struct node_directory *directory;
    uint32_t partition;
    enum directory_input input;
    struct routine routine; /* of the input */
    unsigned n_restarts;    /* of its scan */
    bool is_filled;
    /* A random number of the serving node; positions count only with it. 0: no node reads from this
     * one yet, or this one has read nothing. */
    uint64_t source;

    /* entries.c */
    struct list items; /* by position */
    struct list live;  /* those that are not gone */
    size_t n_items, n_tombstones;
    uint64_t newest, stale_until; /* positions */

    /* subscriptions.c */
    struct list subscriptions;
    uint64_t n_video_changes;
    uint64_t histories;    /* bookmark_begin_histories; 0: there are no bookmarks */
    uint64_t views_resets; /* when that was called */

    struct directory_videos videos;

    /* changes.c */
    struct list *page_ends[DIRECTORY_PAGE_ENDS]; /* of recent replies that had more; NULL: none */
    unsigned n_pages;

    /* fetch.c */
    uint64_t position, answered_ns, videos_tag;
    bool has_failed; /* the last time */
};

/* How far a node that is no home of the directory has read the set of live channels. */
struct directory_copy {
    struct call *call;
    uint64_t source, position;
    bool is_filling;      /* from this source */
    bool is_complete;     /* it was, at `current_ms` */
    bool lacks_channels;  /* the source did, at its last reply */
    uint64_t position_ms; /* the source knows all later ends for a while */
    uint64_t current_ms, due_ms;
};

struct node_directory {
    struct node *node;
    struct homes_listener homes_listener;
    struct view_listener lifecycle, accounts, chat;
    struct published_listener published;
    struct env_timer tick;
    bool is_kept, is_filled, is_fetching;

    directory_describe_cb describe;
    void *describe_data;
    uint64_t refreshed_ns; /* 0: a refresh is due */

    struct map items;
    struct list read, unread;
    struct list walked, unwalked; /* live items */
    size_t n_live;
    uint64_t live_version;
    const struct directory_reader *reader;

    /* videos.c */
    bool reads_videos;
    struct list unread_videos;            /* partitions */
    struct directory_bookmarks bookmarks; /* of the reader */

    /* live_copy.c */
    struct live_set live_set;
    uint64_t live_source; /* random; the positions of the set count only with it */
    struct directory_copy copy;

    uint32_t n_parts;
    struct directory_part parts[CONFIG_PARTITIONS_MAX];
};

/* --- directory.c --- */

/* Call it after a partition has been filled. With `has_timed_out`, the others are not awaited. */
void directory_check_filled(struct node_directory *d, bool has_timed_out);

/* --- entries.c --- */

/* For a zeroed directory. It has one partition. */
void directory_entries_init(struct node_directory *d);
/* Spreads the entries over `n_parts` partitions. None may have an input. */
void directory_repartition(struct node_directory *d, uint32_t n_parts);
struct directory_part *directory_part_of(struct node_directory *d, const char *channel);
/* NULL: the channel is not live. */
struct directory_item *directory_live_item(const struct node_directory *d, const char *channel);
/* Copies the entry, or removes a gone one. Ignores videos and other partitions. WEIR_ENOMEM. */
int directory_put(struct directory_part *part, const Weir__DirectoryEntry *entry, uint64_t gist);
void directory_remove(struct directory_item *item); /* may be NULL */
void directory_mark_stale(struct directory_part *part);
/* Drops the entries that have not been put since they became stale. */
void directory_drop_stale(struct directory_part *part);
/* Drops them if they are too many. Other nodes then read the whole partition again. */
void directory_limit_tombstones(struct directory_part *part);
void directory_part_clear(struct directory_part *part);

/* --- feed.c --- */

/* Changes when other nodes should get a channel's figures again. The site has `n_site` live
 * channels. Viewer counts cause most of a large directory's work, so they wait longer there. */
uint64_t directory_figures_gist(size_t n_site, uint64_t viewers, uint64_t live_ms);
void directory_feed_listen(struct node_directory *d);
/* The function of the part's routine. */
void directory_feed_scan(void *directory_part);
void directory_feed_start(struct directory_part *part);
/* After an error of the views: reads the partition again, after a pause. */
void directory_feed_fail(struct directory_part *part, int rc);
bool directory_part_covers(const struct directory_part *part, enum view_topic topic,
                           uint32_t partition);
/* Like directory_refresh, but does nothing shortly after one. */
int directory_refresh_if_due(struct node_directory *d);

/* --- subscriptions.c --- */

/* For a served partition that is filled. It may end another one. `bookmark` may be empty. If it is
 * ahead of the views, and the caller `can_wait`, the result is WEIR_EBUSY. WEIR_ENOMEM. */
int directory_subscribe(struct directory_part *part, ProtobufCBinaryData bookmark, bool can_wait,
                        struct directory_subscription **ret_new);
/* As findable_read. */
int directory_subscription_read(struct directory_subscription *s, findable_cb cb, void *data);
/* Call it right after a read that has returned 0. `out` is empty, and stays so if there is none. */
void directory_subscription_bookmark(const struct directory_subscription *s, struct bytes *out);
void directory_unsubscribe(struct directory_subscription *s); /* may be NULL */
void directory_unsubscribe_all(struct directory_part *part);
void directory_unsubscribe_idle(struct directory_part *part);
/* Keeps the histories of a served partition, and ends the subscriptions that they don't fit. */
void directory_check_histories(struct directory_part *part);
/* Tells the subscriptions which videos a record has changed. */
void directory_note_event(void *directory, const struct view_event *event);

/* --- videos.c --- */

/* Call it when the partition may have unread videos. */
void directory_videos_check(struct directory_part *part);
/* Asks for a newer bookmark of a served partition, if one is due. */
void directory_videos_renew(struct directory_part *part);
/* The reader gets all videos behind its bookmark again after the next check. */
void directory_videos_stop(struct directory_part *part);
/* The same for all partitions, which then count as unread. `bookmarks` as in directory_rewind. */
void directory_videos_reset(struct node_directory *d, bool reads_videos,
                            struct directory_bookmarks *bookmarks);
/* As directory_read. */
int directory_videos_read(struct node_directory *d, directory_change_cb cb, void *data);

/* --- changes.c --- */

void directory_on_call(void *directory, struct incoming *in, const void *request);

/* --- live_copy.c --- */

/* After an entry was put or removed. WEIR_ENOMEM: only if it was put. */
int directory_live_note(struct node_directory *d, const Weir__DirectoryEntry *entry);
/* After `is_kept` has changed. */
void directory_live_restart(struct node_directory *d);
void directory_live_tick(struct node_directory *d);
void directory_live_on_call(void *directory, struct incoming *in, const void *message);

/* --- fetch.c --- */

/* The function of the part's routine. */
void directory_fetch_poll(void *directory_part);
void directory_fetch_start(struct directory_part *part);
/* The caller frees it. NULL: it is damaged, or no memory is left. */
Weir__DirectoryChanges *directory_changes_unpack(const uint8_t *changes, size_t len);
/* Takes a reply. 1: more changes wait. WEIR_EPROTO, WEIR_ENOMEM: the same request follows. */
int directory_part_update(struct directory_part *part, const uint8_t *changes, size_t len);

#endif
