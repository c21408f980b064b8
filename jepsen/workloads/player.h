/* A player with a list of edges, like the web page's own (clients/web/src/net/loader.ts). It
 * requests everything from one edge, with blocking reloads. It switches to the next edge when its
 * edge refuses, breaks the connection, is silent for EDGE_MS, or lacks the wanted part for LAG_MS.
 *
 *   :play {:player 7, :channel 1} -> and :edge, :rendition, :broadcast, :msn, :part, :crc,
 *     :session, :size, :frames, :buffer :large or :small, :stall-ms; :jump true: the wanted part
 *     had left the playlists
 *
 * Stalls are counted as a viewer sees them. A player keeps a buffer: a large one of three target
 * durations, like players without low-latency support, or a small one of the playlist's
 * PART-HOLD-BACK. It starts that far behind the newest part, and waits if the broadcast is still
 * shorter. Then its clock runs: each part is due when the one before it has been shown completely.
 * A late part stalls the player by its delay, which also moves all later due times. A player never
 * has more in advance than its buffer: a larger one would put it further and further behind live,
 * so it is assumed to have caught up. When another broadcast follows, counting restarts. The time
 * between the two is no stall (but ending the broadcast is an anomaly of the publisher's:
 * broadcast-changed). */
#ifndef JEPSEN_WORKLOADS_PLAYER_H
#define JEPSEN_WORKLOADS_PLAYER_H

#include "jepsen/workloads/stage.h"

struct player {
    struct stage *stage;
    struct process *p;
    struct stage_channel *channel;
    unsigned rendition, edge;
    bool large;           /* its buffer */
    bool waiting, asking; /* :play is open; a request is open */
    uint32_t ahead_ms;    /* length of the broadcast when the player started */
    char broadcast[17];   /* empty: not started */
    struct hls_part next; /* the wanted part; duration_ms: once a playlist lists it */
    bool listed, jump;    /* `next` is in a playlist; it is not the part wanted first */
    bool guessed;         /* the list starts after `next`, whose segment may have ended */
    bool reload;          /* its position is known: use blocking reloads */
    struct hls_playlist playlist;
    uint64_t due_ns; /* 0: nothing shown yet */
    uint64_t again_ns,
        lag_ns; /* time of the next request; since when its edge has lacked the wanted part */
};

void player_next(struct player *pl);
void player_sweep(struct player *pl);
/* Ends the open operation. */
void player_stop(struct player *pl);

#endif
