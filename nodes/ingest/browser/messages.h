/* What a page sends on its WebSocket (docs/internals/publishing.md). The subprotocol has the
 * version. Nothing of this is stored, so TCP and TLS are its only checksums.
 *
 *   hello   01, then a token or a pass; none: the cookie counts
 *   end     02
 *   piece   08 (sound) or 09 (picture), 01 if more pieces follow or else 00, the time in ms
 *           (32 bits, little endian), then bytes of an FLV tag's body
 *
 * Pure. */
#ifndef NODES_INGEST_BROWSER_MESSAGES_H
#define NODES_INGEST_BROWSER_MESSAGES_H

#include "base/bytes.h"

#define BROWSER_PROTOCOL    "weir.publish.v1"
#define BROWSER_MESSAGE_MAX (16U << 10)
#define BROWSER_TAG_MAX     (4U << 20)

enum browser_type { BROWSER_HELLO = 1, BROWSER_END = 2, BROWSER_AUDIO = 8, BROWSER_VIDEO = 9 };

struct browser_message {
    enum browser_type type;
    uint32_t time_ms;
    const uint8_t *body; /* valid while the input is, and until the reader's next call */
    size_t len;
};

struct browser_reader {
    struct bytes tag;
    bool is_incomplete;
    enum browser_type type; /* of that tag */
    uint32_t time_ms;
};

void browser_reader_init(struct browser_reader *r);
void browser_reader_close(struct browser_reader *r);
/* 1: a message or a tag is complete. 0: more pieces follow. After WEIR_EPROTO, WEIR_ETOOBIG or
 * WEIR_ENOMEM, the reader can only be closed. */
int browser_read(struct browser_reader *r, const uint8_t *data, size_t n,
                 struct browser_message *ret_message);

#endif
