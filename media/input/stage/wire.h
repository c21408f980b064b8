/* The data of the messages PAIRS and COUNTS (media/input/wire.h).
 *
 * PAIRS has two sides for each pair. A side is four texts, each with a zero byte at its end: the
 * node's ufrag and password, and the browser's. The last two are empty until they are known.
 *
 * COUNTS has 8 bytes, little endian, for each of enum port_count.
 *
 * Pure. */
#ifndef MEDIA_INPUT_STAGE_WIRE_H
#define MEDIA_INPUT_STAGE_WIRE_H

#include "media/input/wire.h"

#define STAGE_PAIRS_MAX 16
#define STAGE_LEASE_US  5000000 /* a stage's pairs end so long after its last PAIRS */
#define ICE_TEXT_SIZE   65

struct ice_login {
    char ufrag[ICE_TEXT_SIZE], password[ICE_TEXT_SIZE];
};

struct stage_pairs {
    struct stage_pair {
        struct stage_side {
            struct ice_login own, peer;
        } sides[2];
    } at[STAGE_PAIRS_MAX];
    unsigned n;
};

/* False: ICE does not allow these texts (RFC 8839, 5.4), or they are too long. */
bool ice_login_set(struct ice_login *login, const char *ufrag, const char *password);
/* Errors stick in `out`. */
void stage_pairs_put(struct bytes *out, const struct stage_pairs *pairs);
/* False: it is malformed. */
bool stage_pairs_get(const void *data, size_t len, struct stage_pairs *ret_pairs);

enum port_count {
    /* Sums since the last COUNTS */
    COUNT_FORWARDED,
    COUNT_NO_PATH,
    COUNT_OVER_RATE,
    COUNT_FORWARDED_BYTES,
    COUNT_TCP_DROPPED,
    COUNT_TCP_SHED,
    /* Current numbers */
    COUNT_TCP_OPEN,
    PORT_COUNTS,
};

struct port_counts {
    uint64_t at[PORT_COUNTS];
};

void port_counts_put(struct bytes *out, const struct port_counts *counts);
/* False: it is no valid COUNTS. */
bool port_counts_get(const struct input_message *m, struct port_counts *ret_counts);

#endif
