/* The packets needed to start in the middle of an encoder's stream: the newest configuration of each
 * track and, on request, the packets since the last key frame. Pure. */
#ifndef NODES_INGEST_RECENT_H
#define NODES_INGEST_RECENT_H

#include "media/rtmp/chunk.h"

#define RECENT_CONFIGS   18 /* sound and video: without a track number, and tracks 0 to 7 */
#define RECENT_BYTES_MAX (16u << 20)
#define RECENT_MS_MAX    4000 /* after that, a start waits for the next key frame */

enum packet_kind {
    PACKET_OTHER, /* nothing for the first tracks */
    PACKET_CONFIG,
    PACKET_START, /* a key frame; in a stream without pictures, any frame */
    PACKET_FRAME,
};

struct recent {
    struct bytes configs[RECENT_CONFIGS], packets;
    uint32_t first_ms, last_ms; /* of `packets` */
    bool has_video;
    bool usable; /* there has been a PACKET_START */
};

typedef void (*recent_cb)(void *data, const struct rtmp_message *m);

void recent_init(struct recent *r);
void recent_close(struct recent *r);
enum packet_kind recent_kind(const struct recent *r, const struct rtmp_message *m);
/* Call it for every packet. Without `keep`, only configurations stay. */
enum packet_kind recent_put(struct recent *r, const struct rtmp_message *m, bool keep);
/* Length of the kept packets; -1: there are none. */
int32_t recent_span_ms(const struct recent *r);
void recent_configs(const struct recent *r, uint32_t timestamp_ms, recent_cb cb, void *data);
/* The configurations, then the kept packets, which are dropped. */
void recent_replay(struct recent *r, recent_cb cb, void *data);

#endif
