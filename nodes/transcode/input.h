/* The frames from ingest on their way to the worker. Only the fields that ingest has written are
 * read here, never the encoder's bytes.
 *
 * Pictures from another node move into a pool, and are lent. Waking the worker costs more than
 * packaging, so frames can wait until they may end a part. No I/O; one thread. */
#ifndef NODES_TRANSCODE_INPUT_H
#define NODES_TRANSCODE_INPUT_H

#include "media/pool/loan.h"
#include "nodes/transcode/budget/claim.h"

#define INPUT_WAITING_MAX (32u << 10)

struct input {
    struct loan *loan; /* may be NULL */
    bool lends;        /* else ingest does */
    uint8_t header[WIRE_HEADER_SIZE];
    size_t header_len;
    struct pool_buffer frame; /* incomplete; open once its header is complete */
    struct bytes out;         /* for the worker */
    bool is_urgent;
    bool has_start; /* these two are from it: */
    uint32_t part_target_ms;
    struct claim_start start;
    int64_t last_dts;
    int64_t due; /* of the worker's last DUE, set by the owner; 0: nothing waits */
};

/* `loan` is that of an ingest on this node, or NULL. */
void input_init(struct input *in, struct loan *loan);
void input_close(struct input *in);
/* Bytes of the link, in any slicing. WEIR_ENOMEM or an error of wire_next ends the stream. */
int input_put(struct input *in, const uint8_t *bytes, size_t n);
/* True while the worker would make no part of the source from `out`. */
bool input_can_wait(const struct input *in);
/* The worker has got `out`. */
void input_sent(struct input *in);

#endif
