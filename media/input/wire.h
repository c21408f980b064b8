/* Messages between a node and an input process. Each is a frame of proto/frame.h, which has the
 * version and the checksum. Its correlation names the caller. It has no attachment, and this head:
 *
 *   at size field
 *    0  4   number, little endian
 *    4  rest data
 *
 *   type       from     number              data
 *   1 START    node     latency, ms         passphrase
 *                       WHIP: the node's id the key of net/webrtc/probe_wire.h
 *   2 CHECK    process  0                   address, a space, stream id; during the handshake
 *   3 VERDICT  node     1: let it connect
 *   4 OPEN     process  0                   as CHECK; the caller is connected
 *   5 ACCEPT   node     0                   its key is valid: parse its stream
 *   6 CLOSE    both     1: a proper end     from the process: why the stream is unusable, or nothing
 *   8 AUDIO    process  time stamp, ms      FLV tag body
 *   9 VIDEO    process  the same
 *  10 OFFER    node     public port         ICE's ufrag and password, the public host, and host and
 *                                           port of each further candidate, between spaces; a zero
 *                                           byte; the SDP offer
 *  11 ANSWER   process  status of HTTP      with 201 the SDP answer, else the reason
 *  12 PACE     node     1: media may wait for 100 ms
 *  13 STOP     both     0                   returned when all closed callers are told
 *  14 SAMPLE   process  1: video            an RTP track's clock (media/intake/sync.h): timestamp
 *                       +2: has a report    and time of an arrival, and of a sender report; each
 *                                           has 4 bytes, little endian, in ms
 *  15 PAIRS    node     0                   all pairs of a stage (stage/wire.h), which is the caller
 *  16 COUNTS   process  0                   figures for metrics (stage/wire.h)
 *
 * Only SRT uses 2 to 4, and only WHIP 10, 11, 15 and 16. WHIP confirms the node's CLOSE with its own.
 * pull/wire.h has more.
 *
 * Pure. */
#ifndef MEDIA_INPUT_WIRE_H
#define MEDIA_INPUT_WIRE_H

#include "media/intake/sync.h"
#include "proto/frame.h"

#define INPUT_HEADER_SIZE (FRAME_HEADER_SIZE + 4)
#define INPUT_CALLERS_MAX 128
#define INPUT_WIRE_MAX    (8u << 20)
#define INPUT_TEXT_MAX    768
#define INPUT_OFFER_MAX   (257U << 10)
#define INPUT_ANSWER_MAX  4096

enum input_wire_type {
    INPUT_WIRE_START = 1,
    INPUT_WIRE_CHECK,
    INPUT_WIRE_VERDICT,
    INPUT_WIRE_OPEN,
    INPUT_WIRE_ACCEPT,
    INPUT_WIRE_CLOSE,
    INPUT_WIRE_AUDIO = 8,
    INPUT_WIRE_VIDEO,
    INPUT_WIRE_OFFER,
    INPUT_WIRE_ANSWER,
    INPUT_WIRE_PACE,
    INPUT_WIRE_STOP,
    INPUT_WIRE_SAMPLE,
    INPUT_WIRE_PAIRS,
    INPUT_WIRE_COUNTS,
};

struct input_message {
    enum input_wire_type type;
    uint32_t caller, number;
    const void *data;
    size_t len;
};

/* Errors stick in `out`. */
void input_wire_put(struct bytes *out, const struct input_message *m);
void input_wire_put_sample(struct bytes *out, uint32_t caller, const struct sync_sample *sample);
/* False: it is no valid SAMPLE. */
bool input_wire_get_sample(const struct input_message *m, struct sync_sample *ret_sample);
/* The data of an OFFER, up to its SDP. The caller's id is the ufrag. */
void input_wire_begin_offer(struct bytes *out, uint32_t caller, const char *password,
                            const char *candidates);
/* Results as frame_parser_next. */
int input_wire_next(struct frame_parser *p, struct input_message *ret_message);
int input_wire_decode(const uint8_t *data, size_t len, struct input_message *ret_message);
/* The data as text that is safe in a line of the log: other bytes become spaces. */
void input_wire_text(const struct input_message *m, char ret_text[INPUT_TEXT_MAX]);

#endif
