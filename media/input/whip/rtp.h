/* Packets of RTP and RTCP (RFC 3550), with header extensions (RFC 8285). Pure. */
#ifndef MEDIA_INPUT_WHIP_RTP_H
#define MEDIA_INPUT_WHIP_RTP_H

#include "base/bytes.h"

#define RTCP_SIZE_MAX 1100 /* of those that are written */

/* Points into the datagram. */
struct rtp_packet {
    uint8_t type;
    bool marker;
    uint16_t sequence;
    uint32_t timestamp, source;
    const uint8_t *payload; /* without padding */
    size_t len;
    int32_t counter; /* the sequence number of transport-cc; -1: none */
};

/* Both share one port (RFC 5761, 4). */
bool rtp_is_rtcp(const uint8_t *data, size_t len);
/* `counter_id` is the id of that header extension, or 0. False: malformed. */
bool rtp_parse(const uint8_t *data, size_t len, uint8_t counter_id, struct rtp_packet *ret_packet);

struct rtcp_sender_report {
    uint32_t source, timestamp;
    uint64_t ntp;
};
/* The next one in a compound packet. False: there is none. */
bool rtcp_next_report(struct cursor *c, struct rtcp_sender_report *ret_report);

/* The count or format, and the packet type. */
enum rtcp_kind {
    RTCP_RECEIVER_REPORT = 1 << 8 | 201,
    RTCP_NACK = 1 << 8 | 205,
    RTCP_TRANSPORT_CC = 15 << 8 | 205,
    RTCP_PICTURE_LOSS = 1 << 8 | 206,
};
/* Replaces the contents of `out` by the start of a packet about that source. */
void rtcp_begin(struct bytes *out, enum rtcp_kind kind, uint32_t source);
/* Pads it, and sets its length. */
void rtcp_end(struct bytes *out);

#endif
