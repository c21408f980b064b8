/* What a channel's reruns show at a time. It follows from the views and that time alone, so every
 * home finds the same picture, and no error adds up over loops. Times are wall times. Only at a
 * home of the channel. Loop thread. */
#ifndef NODES_SITE_SCHEDULE_PROGRAMME_H
#define NODES_SITE_SCHEDULE_PROGRAMME_H

#include "nodes/runtime/role.h"
#include "nodes/site/schedule/event.h"

#define PROGRAMME_ITEM_US_MIN 1000000
#define PROGRAMME_OVERLAP_MAX 4 /* of the events that run at once, the latest ones count */
#define PROGRAMME_EMPTY_TEXT                                                                       \
    "A scheduled rerun has nothing to play: its recordings are deleted, or are not for the live "  \
    "audience. Choose others in the schedule."

/* Its length without cuts. WEIR_ENOTFOUND: it is no finished recording, is in the trash, or is too
 * short. WEIR_EAUTH: live viewers may lack the right to watch it. Errors of the views. */
int programme_item_length(struct views *views, const char *channel, uint64_t broadcast,
                          int64_t *ret_us);

/* WEIR_EAUTH: the rerun has shown a recording that may no longer play. Errors of the views. */
int programme_check_origins(struct views *views, const char *channel, uint64_t rerun);

/* One run of an event, with the recordings that can be played. */
struct programme {
    int64_t from_us, until_us; /* it holds in between; EVENT_NEVER: until a record changes it */
    unsigned n_items;          /* 0: nothing plays */
    struct programme_item {
        uint64_t broadcast;
        int64_t length_us;
    } items[EVENT_RECORDINGS_MAX];
    int64_t start_us, length_us; /* of the first round */
    uint64_t event;
    int64_t changed_ms;
    bool is_recorded;
    const char *problem; /* for the owner: why an event does not play; static, or NULL */
};

/* Of overlapping events, the one that has started last plays. Errors of the views. */
int programme_at(const struct node *node, struct zones *zones, const char *channel, int64_t at_us,
                 struct programme *ret_programme);
/* True if both show the same up to `before_us`. */
bool programme_equal(const struct programme *a, const struct programme *b, int64_t before_us);

/* A segment of a recording's source, and when it is shown. */
struct programme_cue {
    uint64_t broadcast, msn;
    int64_t start_us, end_us;
    /* On the recording's timeline: its start, and the next cut or the end. */
    int64_t origin_us, kept_until_us;
    uint64_t audience; /* origin_audience_hash */
};
/* The segment at a time of a programme with items. WEIR_ENOTFOUND: the programme is outdated. */
int programme_cue(struct views *views, const char *channel, const struct programme *programme,
                  int64_t at_us, struct programme_cue *ret_cue);

#endif
