/* Shared by the files of the checker `lifecycle`: lifecycle.c (live playlists), archive.c (the
 * final reads), frames.c (their frames), stalls.c (players). */
#ifndef JEPSEN_CHECK_LIFECYCLE_PRIV_H
#define JEPSEN_CHECK_LIFECYCLE_PRIV_H

#include "jepsen/check/check.h"
#include "jepsen/check/table.h"
#include "jepsen/check/windows.h"

#define PART_BITS       12 /* number of a part: msn << PART_BITS | part */
#define PART_OF(number) ((long long)((number) & ((1 << PART_BITS) - 1)))
#define MSN_OF(number)  ((long long)((number) >> PART_BITS))

/* Combined with a stream, these separate the kinds of its hashes. */
enum { HASH_SEGMENT = 1, HASH_VOD, HASH_INIT };

struct losses {
    struct windows faults;
    struct outage *outages;
    size_t n_outages, cap;
    int64_t n_nodes;
    bool is_upgrade; /* the nodes follow the rules of an older release */
};

enum loss_reason { LOSS_NO_REASON, LOSS_FULL_DISKS, LOSS_CRASH };

struct lifecycle {
    const struct ops *ops;
    struct report *r;
    struct table crc, size; /* stream, part -> of its bytes */
    struct table last_of;   /* stream, msn -> the last part of a whole segment */
    struct table top;       /* stream, 0 -> newest part shown to any client */
    struct table newest;    /* process, stream -> part */
    struct table first;     /* process, stream -> media sequence */
    struct table hash;      /* where, offset -> hash */
    struct table broadcast; /* channel -> broadcast */
    struct table shown;     /* channel, broadcast -> position in ops of a playlist with parts */
    struct table listed;    /* channel, broadcast -> 1; channel, 0 -> the list was read */
    struct table sessions;  /* index, session -> 1: it has parts in this list */
    struct table played;    /* process, broadcast -> part */
    struct table removed;   /* broadcast, msn -> how certain */
    struct table source;    /* channel, broadcast -> position in ops of the source's :vod */
    struct table last;      /* process, stream -> newest complete segment */
    struct table seen;      /* stream, msn -> when it was first shown */
    struct table reached;   /* stream, msn -> its newest part shown to any client */
    struct table ended;     /* stream, 0 -> when its end was first shown */
    struct table replaced;  /* broadcast, 0 -> when a publisher first got the next one */
    struct losses losses;
    uint64_t playlists, parts, views, plays, vods, segments;
};

/* Accepts any integers. */
static inline int64_t lifecycle_number(int64_t msn, int64_t part)
{
    return (int64_t)((uint64_t)msn << PART_BITS | (uint64_t)part);
}

/* sightings.c. FNV-1a of the printed value: turns names into numbers. */
int64_t lifecycle_name(const struct edn *e, int64_t h);
int64_t lifecycle_field(const struct op *op, const char *name);
int64_t lifecycle_stream(const struct op *op); /* channel, rendition, broadcast */
/* Checks that all reports of a part have the same content. `number`: see PART_BITS. */
void lifecycle_content(struct lifecycle *l, const struct op *op, int64_t number,
                       const struct edn *crc, const struct edn *size);
/* Checks the session of the next list item: after a successor, a session must not reappear. *last:
 * -1 at first. */
void lifecycle_session(struct lifecycle *l, const struct op *op, const struct edn *session,
                       int64_t *last);
/* Checks that all reports of `where` at `offset` have the same hash; `hash` may be absent. */
void lifecycle_hash(struct lifecycle *l, const struct op *op, int64_t where, int64_t offset,
                    const struct edn *hash, const char *anomaly);

/* archive.c */
void archive_check(struct lifecycle *l);
/* removals.c; the first runs before the others */
void removals_check(struct lifecycle *l);
void removals_segment(struct lifecycle *l, const struct op *op, int64_t msn, bool gone);
/* The source's segments between these numbers were cut, so the homes have dropped their bytes. */
bool removals_cover(struct lifecycle *l, const struct op *op, int64_t after, int64_t before);
bool removals_may_have_cut(struct lifecycle *l, const struct op *op, int64_t msn);
void removals_listed(struct lifecycle *l, const struct op *op, int64_t broadcast);
bool removals_may_lack(struct lifecycle *l, int64_t broadcast);
/* losses.c. A :vod lacks the segments between the numbers `after` and `before`. */
void losses_open(struct lifecycle *l);
void losses_close(struct lifecycle *l);
bool losses_has_shown(const struct lifecycle *l, const struct op *vod, int64_t before);
enum loss_reason losses_reason(const struct lifecycle *l, const struct op *vod, int64_t after,
                               int64_t before);
/* False: no fault explains it. A lower rendition may lack `n_omitted` segments anyway. */
bool losses_excuse(struct lifecycle *l, const struct op *vod, int64_t after, int64_t before,
                   int64_t n_omitted);
void losses_check_recorded(struct lifecycle *l, const struct op *vod, int64_t after,
                           int64_t before);
/* frames.c; it runs after archive.c */
void frames_check(struct lifecycle *l);
/* endings.c */
void endings_check(struct lifecycle *l);
/* probes.c */
void probes_check(struct lifecycle *l);
/* stalls.c */
void stalls_check(struct lifecycle *l);

#endif
