/* The messages of a link from a node's writers to a home. Pure.
 *
 * Each is a frame (proto/frame.h) without an attachment, which has the version and the checksum.
 * Its correlation is the worker's epoch. Its type is 1 + enum journal_update_kind, or 16 for an
 * acknowledgement. The head is little endian:
 *
 *   size  all                     size  then, in an entry
 *    1    length of the channel    8    position of the bytes in their object
 *    n    the channel              4    number of bytes that follow the frame; 0: none
 *    8    incarnation              n    a LifecycleRecord, which has their checksum
 *    4    round
 *                                       then, in a skip, for each rendition
 *         then, in an update       4    its id
 *    8    previous                 8    its step
 *    8    published
 *    8    recorded                      in an acknowledgement, after the round
 *                                  8    last
 *                                  1    1: has missed, 2: is sealed, 4: is closed
 *
 * The bytes are outside the frame, so that they can be read into their final memory. */
#ifndef NODES_SERVICES_JOURNAL_WIRE_H
#define NODES_SERVICES_JOURNAL_WIRE_H

#include <sys/uio.h>

#include "net/http.h"
#include "nodes/services/journal/protocol/messages.h"
#include "views/name.h"

#define JOURNAL_PATH      "/internal/journal"
#define JOURNAL_PROTOCOL  "weir-journal-1"
#define JOURNAL_FRAME_MAX 2048

struct journal_id {
    char channel[NAME_LEN_MAX + 1];
    int64_t worker_epoch;
};

/* Its pointers are borrowed. */
struct journal_message {
    struct journal_id id;
    bool is_ack;
    struct journal_ack ack;
    bool is_closed;               /* with an ack: the worker is fenced */
    struct journal_update update; /* its entry is not sent, but derived from the record */
    const uint8_t *record;
    size_t record_len;
    uint64_t position;
    struct http_body *body; /* may be NULL */
};

/* Appends the frame; the body must follow it. Errors stick in `out`. */
void journal_message_put(struct bytes *out, const struct journal_message *m);

/* Zeroed: at the start of a link. */
struct journal_reader {
    uint8_t frame[JOURNAL_FRAME_MAX];
    size_t frame_len, body_len; /* so far */
    bool is_complete;
    struct journal_message message;
};
void journal_reader_close(struct journal_reader *r);
/* Where the next bytes need no copy; empty: anywhere. */
struct iovec journal_reader_room(const struct journal_reader *r);
/* Consumes input. 1: r->message is complete until the next call; 0: all input is used. After an
 * error, the link must be closed. */
int journal_reader_next(struct journal_reader *r, struct cursor *input);

#endif
