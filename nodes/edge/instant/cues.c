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
    ring_init(&cues->ring, CAPTION_RECENT_MAX, RING_BYTES, 0);
    cues->version = 0;
}

void instant_cues_clear(struct instant_cues *cues)
{
    ring_close(&cues->ring);
    instant_cues_init(cues);
}

static int append(struct instant_cues *cues, int64_t version, const char *message, size_t n)
{
    uint8_t header[10];
    int rc =
        ring_append(&cues->ring, version, header, ws_frame_header(header, n, true), message, n);
    if (rc == 0) {
        cues->version = version;
    }
    return rc;
}

static int add_cue(void *cues, const struct live_cue *cue)
{
    char message[MESSAGE_SIZE];
    size_t n = str_print(message, sizeof(message),
                         WORD "%" PRId64 " %" PRId64 " %s %" PRId64 " %" PRId64 "\n%s",
                         cue->version, cue->number, cue->language, cue->shown.start_ms,
                         cue->shown.end_ms, cue->shown.text);
    return append(cues, cue->version, message, n);
}

/* The ring is filled anew, so that no new viewer gets a text that was cut or replaced. */
bool instant_cues_read(struct instant_cues *cues, struct views *views,
                       const struct lifecycle_channel *c)
{
    struct caption_stream stream;
    if (captions_stream(views, c->name, c->since_ms, &stream) != 0 ||
        stream.version == cues->version) {
        return false;
    }
    const struct live_cue_query query = {.channel = c->name,
                                         .since_ms = c->since_ms,
                                         .from_ms = (c->end_us / 1000) - PAST_MS,
                                         .by_version = true};
    instant_cues_clear(cues);
    if (captions_recent(views, &query, add_cue, cues) == 0) {
        cues->version = stream.version;
    }
    return true;
}

/* Every picture has a NUL in its header, so it is no valid text. */
bool instant_cues_take(struct instant_cues *cues, const char *message, size_t n)
{
    if (n >= MESSAGE_SIZE || strncmp(message, WORD, strlen(WORD)) != 0 || !utf8_valid(message, n)) {
        return false;
    }
    int64_t version = strtoll(message + strlen(WORD), NULL, 10);
    if (version > cues->version && version < INT64_MAX) {
        (void)append(cues, version, message, n);
    }
    return true;
}
