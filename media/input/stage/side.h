/* The paths between the forwarder and one browser of a pair.
 *
 *   an authentic STUN request --> claimed --it answers a check--> proven --no answers--> claimed
 *
 * A browser knows its password, and may forge the source of a datagram. So only a proven path gets
 * or sends media. A check is a STUN request with a random id, which only that address sees. It is
 * repeated as consent (RFC 7675). The handshake of TCP proves a path too.
 *
 * A claimed path gets at most three times the bytes that have come from it, as in QUIC (RFC 9000,
 * 8), and a side's requests have a limited rate. Pure, apart from the callbacks. */
#ifndef MEDIA_INPUT_STAGE_SIDE_H
#define MEDIA_INPUT_STAGE_SIDE_H

#include "base/limits/token_bucket.h"
#include "base/map.h"
#include "media/input/stage/wire.h"
#include "net/webrtc/stun.h"

#define SIDE_PATHS_MAX       8
#define SIDE_TCP_PATHS_MAX   4        /* of them; all stages share the connections of the port */
#define SIDE_PROOF_US        10000000 /* an answer proves its path for so long */
#define SIDE_SILENCE_US      30000000 /* a path is forgotten after so long without a packet */
#define SIDE_CREDIT_PER_BYTE 3
#define SIDE_REQUESTS_PER_S  20
#define SIDE_REQUESTS_BURST  60

struct side_events {
    void *data;
    /* As ice_port_send and ice_port_keep. */
    void (*send)(void *data, const struct datagram_path *to, const void *datagram, size_t len);
    bool (*keep)(void *data, const struct datagram_path *path, int64_t until_us);
    /* False: there is no randomness now. */
    bool (*make_id)(void *data, uint8_t ret_id[STUN_ID_SIZE]);
};

/* All sides. Starts zeroed, but for its events. */
struct sides {
    struct side_events events;
    struct map by_ufrag;
    struct map paths; /* by address; several sides can claim one */
};

struct side_path {
    struct map_link link;
    struct side *side; /* NULL: this place is free */
    struct datagram_path address;
    int64_t heard_us, proven_until_us, next_check_us;
    size_t credit_bytes;
    bool is_nominated;
    bool awaits_answer; /* to the check with this id */
    uint8_t check_id[STUN_ID_SIZE];
};

/* The owner may set the peer's login, and use the three members after it. */
struct side {
    struct map_link link;
    struct stage_side logins;
    struct side *other;
    struct token_bucket media_rate, *stage_rate;
    struct token_bucket request_rate;
    struct side_path paths[SIDE_PATHS_MAX];
    struct side_path *chosen; /* NULL: none */
    int64_t media_us;         /* when media last came; 0: never */
};

/* No other side may have the node's ufrag. */
void side_init(struct sides *all, struct side *s, const struct stage_side *logins,
               struct side *other);
void side_close(struct sides *all, struct side *s);
/* By the node's ufrag. NULL: there is none. */
struct side *side_named(const struct sides *all, const char *ufrag);
/* Sends the checks that are due, and forgets silent and closed paths. */
void side_tick(struct sides *all, struct side *s, int64_t now_us);
/* Where its media goes. NULL: it has no proven path. */
const struct datagram_path *side_destination(const struct side *s, int64_t now_us);

/* False: it is no authentic request or answer for any side. */
bool sides_take_stun(struct sides *all, const struct datagram *d);
/* Returns the sender, whose media then goes back along this path. NULL: the path is not proven. */
struct side *sides_take_media(struct sides *all, const struct datagram *d);

#endif
