#include "nodes/edge/instant/cues.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/text/strbuf.h"
#include "base/text/utf8.h"
#include "net/ws.h"
#include "views/captions/captions.h"

#define WORD         "cue "
#define MESSAGE_SIZE (CUE_TEXT_MAX + 128)
#define RING_BYTES   (128u << 10)
#define PAST_MS      10000 /* viewers may be so far behind */

void instant_cues_init(struct instant_cues *cues)
{
    ring_init(&cues->ring, INSTANT_CUES_MAX, RING_BYTES, 0);
    cues->version = 0;
}

void instant_cues_clear(struct instant_cues *cues)
{
    ring_close(&cues->ring);
    instant_cues_init(cues);
}

static int append(struct instant_cues *cues, int64_t version, struct instant_cue cue,
                  const char *message, size_t n)
{
    uint8_t header[10];
    int rc =
        ring_append(&cues->ring, version, header, ws_frame_header(header, n, true), message, n);
    if (rc == 0) {
        cues->of_frame[(cues->ring.head - 1) % INSTANT_CUES_MAX] = cue;
        cues->version = version;
    }
    return rc;
}

/* Drops the cue with that number, and those that have ended by then. */
static void drop(struct instant_cues *cues, int64_t number, int64_t ended_ms)
{
    struct instant_cues old = *cues;
    ring_init(&cues->ring, INSTANT_CUES_MAX, RING_BYTES, 0);
    for (uint64_t i = old.ring.tail, next = 0; i < old.ring.head; i = next) {
        const struct instant_cue cue = old.of_frame[i % INSTANT_CUES_MAX];
        size_t n = 0;
        const uint8_t *frame = ring_span(&old.ring, i, 0, &n, &next);
        if (cue.number != number && cue.end_ms > ended_ms &&
            ring_append(&cues->ring, ring_offset(&old.ring, i), "", 0, frame, n) == 0) {
            cues->of_frame[(cues->ring.head - 1) % INSTANT_CUES_MAX] = cue;
        }
    }
    ring_close(&old.ring);
}

void instant_cues_expire(struct instant_cues *cues, int64_t picture_ms)
{
    drop(cues, 0, picture_ms - PAST_MS);
}

static int add_cue(void *cues, const struct live_cue *cue)
{
    char message[MESSAGE_SIZE];
    size_t n = str_print(message, sizeof(message),
                         WORD "%" PRId64 " %" PRId64 " %s %" PRId64 " %" PRId64 "\n%s",
                         cue->version, cue->number, cue->language, cue->shown.start_ms,
                         cue->shown.end_ms, cue->shown.text);
    return append(cues, cue->version, (struct instant_cue){cue->number, cue->shown.end_ms}, message,
                  n);
}

/* The ring is filled anew, so that no new viewer gets a text that was cut or replaced. */
bool instant_cues_read(struct instant_cues *cues, struct views *views,
                       const struct lifecycle_channel *c)
{
    struct caption_stream stream;
    if (captions_stream(views, c->name, c->since_ms, &stream) != 0 ||
        (stream.version == cues->version && c->broadcast.id == cues->broadcast)) {
        return false;
    }
    const struct live_cue_query query = {.channel = c->name,
                                         .since_ms = c->since_ms,
                                         .broadcast = c->broadcast.id,
                                         .from_ms = (c->end_us / 1000) - PAST_MS,
                                         .by_version = true};
    instant_cues_clear(cues);
    if (captions_recent(views, &query, add_cue, cues) == 0) {
        cues->version = stream.version;
        cues->broadcast = c->broadcast.id;
    }
    return true;
}

enum cue_field { FIELD_VERSION = 1, FIELD_NUMBER = 2, FIELD_UNTIL = 5 };

/* 0: the first line has no such number. */
static int64_t number_at(const char *message, enum cue_field field)
{
    for (unsigned i = 0; i < field; i++) {
        message += strcspn(message, " \n");
        if (*message++ != ' ') {
            return 0;
        }
    }
    return strtoll(message, NULL, 10);
}

/* Every picture has a NUL in its header, so it is no valid text. */
bool instant_cues_take(struct instant_cues *cues, const char *message, size_t n)
{
    if (n >= MESSAGE_SIZE || strncmp(message, WORD, strlen(WORD)) != 0 || !utf8_valid(message, n)) {
        return false;
    }
    int64_t version = number_at(message, FIELD_VERSION);
    if (version > cues->version && version < INT64_MAX) {
        const struct instant_cue cue = {number_at(message, FIELD_NUMBER),
                                        number_at(message, FIELD_UNTIL)};
        drop(cues, cue.number, 0);
        (void)append(cues, version, cue, message, n);
    }
    return true;
}
