#include "frames.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "streams.h"

#define NAL_SEI       6
#define SEI_USER_DATA 5
#define SEI_END       0x80
#define MARK          "weir-sim-frame-#" /* in the place of the UUID */
#define MARK_SIZE     (sizeof(MARK) - 1)
#define DIGITS        8

static struct stream_frames streams[STREAMS_MAX];

struct stream_frames *frames_of(unsigned stream)
{
    return &streams[stream];
}

void frames_put_number(unsigned stream, bool is_first, struct bytes *out)
{
    struct stream_frames *s = &streams[stream];
    const uint8_t head[] = {NAL_SEI, SEI_USER_DATA, MARK_SIZE + DIGITS};
    char text[2 * MARK_SIZE];
    require(s->n_sent < FRAMES_MAX, "remembering a frame");
    (void)snprintf(text, sizeof(text), MARK "%0*d", DIGITS, s->n_sent);
    bytes_put_be32(out, sizeof(head) + MARK_SIZE + DIGITS + 1);
    bytes_put(out, head, sizeof(head));
    bytes_put(out, text, MARK_SIZE + DIGITS);
    bytes_put_u8(out, SEI_END);
    s->n_connections += is_first;
    s->fates[s->n_sent++].connection = s->n_connections;
}

int frames_next_number(const struct http_body *video, size_t *at)
{
    char digits[DIGITS + 1] = "";
    const uint8_t *mark = memmem(video->data + *at, video->len - *at, MARK, MARK_SIZE);
    if (mark == NULL) {
        return -1;
    }
    *at = (size_t)(mark - video->data) + MARK_SIZE + DIGITS;
    require(*at <= video->len, "reading a frame's number");
    memcpy(digits, mark + MARK_SIZE, DIGITS);
    return (int)strtol(digits, NULL, 10);
}

void frames_note_seen(unsigned stream, const struct shown_segment *segment,
                      const struct http_body *part)
{
    struct stream_frames *s = &streams[stream];
    size_t at = 0;
    for (int number; (number = frames_next_number(part, &at)) >= 0;) {
        require(number < s->n_sent, "recognizing a frame");
        s->fates[number].seen_in = segment;
        s->newest_seen = MAX(s->newest_seen, number);
    }
}

void frames_allow_loss(int ahead_ms)
{
    for (struct stream_frames *s = streams; s < streams + STREAMS_MAX; s++) {
        const int end = MIN(s->n_sent + (ahead_ms / FRAME_MS), FRAMES_MAX);
        for (struct frame_fate *f = s->fates; f < s->fates + end; f++) {
            f->may_be_lost |= f->seen_in == NULL || f->seen_in->fate != FATE_RECORDED;
        }
    }
}
