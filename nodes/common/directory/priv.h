/* Internals of the directory.
 *
 *   directory.c  start and stop; follows the homes
 *   source.c     the entries of a served partition, in the order of their changes
 *   past.c       keeps its past broadcasts and clips current (findable.h)
 *   fetch.c      asks a home of each partition for its changes
 *   copy.c       the entries of all partitions
 *
 * GET DIRECTORY_PATH?partition=P&source=S&position=N answers with Weir__DirectoryChanges, behind a
 * checksum (proto/checksummed.h). S and N are those of the last answer, or 0. A home that lags
 * answers 503, unless `lagging` is given.
 * proto/directory.proto has the layout. Fields may be added within DIRECTORY_VERSION. */
#ifndef NODES_COMMON_DIRECTORY_PRIV_H
#define NODES_COMMON_DIRECTORY_PRIV_H

#include "base/map.h"
#include "base/scheduler.h"
#include "nodes/common/directory/directory.h"
#include "nodes/common/directory/findable.h"
#include "nodes/homes/homes.h"
#include "views/lifecycle/lifecycle.h"

#define DIRECTORY_PATH       "/internal/directory"
#define DIRECTORY_VERSION    1
#define DIRECTORY_KEY_SIZE   (NAME_LEN_MAX + 19)
#define DIRECTORY_ANSWER_MAX (4u << 20)
#define DIRECTORY_PAGE_ENDS  16

/* A partition that this node serves. */
struct directory_source {
    struct node_directory *directory;
    uint32_t partition;
    uint64_t id; /* random; positions count only with it */
    uint64_t position;
    struct map items;
    struct list by_position;
    size_t n_gone;
    /* The last items of recent answers that had more, in `by_position`; NULL: none. */
    struct list *page_ends[DIRECTORY_PAGE_ENDS];
    unsigned n_pages;
    /* past.c */
    struct work scan;
    struct findable findable;
    bool is_scanned;
    bool has_clips;
    uint64_t retry_ns; /* not 0: reading has failed, and the source is replaced then */
};

/* A partition in the copy. */
struct directory_part {
    struct list items;
    struct list doubtful; /* from an earlier source, and not repeated by this one yet */
    uint64_t source, position;
    bool is_filled;
};

struct directory_copy {
    struct map live, past;
    struct list read, unread;
    struct list walked, unwalked; /* live items */
    uint64_t live_version;
    const struct directory_reader *reader;
};

struct node_directory {
    struct node *node;
    struct homes_listener homes_listener;
    struct view_listener view_listener, accounts_listener;
    bool is_listening; /* to the views */
    struct env_timer tick;
    struct directory_source *sources[CONFIG_PARTITIONS_MAX]; /* NULL: none */
    struct list own_live;                                    /* items of all sources */
    int (*list)(void *data);
    void *list_data;
    uint64_t listed_ns;
    void (*ticker)(void *data);
    void *ticker_data;
    struct directory_fetch *fetches; /* by partition; NULL: this node keeps no copy */
    uint32_t n_fetches;
    bool is_filled;
    struct directory_copy copy;
};

/* --- source.c --- */

/* "CHANNEL", or "CHANNEL/BROADCAST" for a past one; "CHANNEL/kCLIP" for a clip. */
void directory_key(const Weir__DirectoryEntry *entry, char ret_key[DIRECTORY_KEY_SIZE]);
/* Sets d->sources[partition]. WEIR_ENOMEM. */
int directory_source_open(struct node_directory *d, uint32_t partition);
void directory_source_close(struct node_directory *d, uint32_t partition); /* there may be none */
/* Does nothing for a channel without a source. WEIR_ENOMEM. */
int directory_put_past(struct node_directory *d, const Weir__DirectoryEntry *entry);
/* Marks the clips of the channel as gone. WEIR_ENOMEM. */
int directory_forget_clips(void *source, const char *channel);
void directory_on_request(void *directory, struct http_exchange *ex);

/* --- past.c --- */

void directory_past_scan(struct directory_source *s);
/* Adds the clips, once all nodes can tell them from broadcasts. */
void directory_past_follow_rules(struct directory_source *s);
void directory_past_on_event(void *directory, const struct view_event *event);
void directory_past_on_accounts(void *directory, const struct view_event *event);

/* --- fetch.c --- */

/* WEIR_ENOMEM. */
int directory_fetch_start(struct node_directory *d);
/* Empties the copy. */
void directory_fetch_stop(struct node_directory *d);
/* Partitions that are not in the copy. With `only_running`, those that have a running home. */
uint32_t directory_fetch_missing(const struct node_directory *d, bool only_running);

/* --- copy.c --- */

void directory_copy_init(struct directory_copy *copy);
void directory_part_init(struct directory_part *part);
/* Takes an answer. 1: more changes wait. WEIR_EPROTO, WEIR_ENOMEM: the same request follows. */
int directory_part_update(struct directory_copy *copy, struct directory_part *part,
                          const uint8_t *answer, size_t len);
void directory_part_clear(struct directory_copy *copy, struct directory_part *part);

#endif
