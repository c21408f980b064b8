#include "jepsen/workloads/film.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/text/strbuf.h"
#include "jepsen/history/memory.h"
#include "jepsen/workloads/hls.h"

#define FILM_MS   16000u /* a whole number of audio frames */
#define FILM_MAX  (1u << 20)
#define PATH_SIZE 512
#define MARK_MAX  80

/* 16 frames a second, as check/frames.c expects, and a key frame every half second. */
#define MAKE                                                                                       \
    "ffmpeg -hide_banner -loglevel error -nostdin -y -f lavfi -i testsrc2=size=256x144:rate=16"    \
    " -f lavfi -i sine=frequency=330:sample_rate=48000 -t %u -c:v libx264 -preset ultrafast"       \
    " -pix_fmt yuv420p -bf 0 -g 8 -sc_threshold 0 -b:v 120k -c:a aac -ac 1 -b:a 32k %s"

/* A tag of FLV: its type, 3 bytes of size, 3 + 1 of time, 3 zeros, the body, and 4 bytes with the
 * size of all that. A video frame's body has 5 bytes before its NAL units. */
#define FILE_HEADER  13
#define TAG_SIZE_AT  1
#define TAG_TIME_AT  4
#define TAG_HEADER   11
#define TAG_TRAILER  4
#define VIDEO_HEADER 5
#define NAL_LENGTH   4
enum { TAG_AUDIO = 8, TAG_VIDEO = 9 };
enum { PACKET_FRAME = 1, PACKET_END = 2 }; /* the body's second byte */
enum { NAL_SEI = 6, SEI_USER_DATA = 5, NAL_STOP = 0x80 };

static uint32_t get_24(const uint8_t *at)
{
    return (uint32_t)at[0] << 16 | (uint32_t)at[1] << 8 | at[2];
}

static void put_number(uint8_t *at, unsigned n_bytes, size_t value)
{
    for (unsigned i = 0; i < n_bytes; i++) {
        at[i] = (uint8_t)(value >> 8 * (n_bytes - 1 - i));
    }
}

static size_t tag_length(const uint8_t *tag)
{
    return TAG_HEADER + get_24(tag + TAG_SIZE_AT) + TAG_TRAILER;
}

/* --- The file --- */

static bool is_whole(const struct film *film)
{
    size_t at = FILE_HEADER;
    while (at + TAG_HEADER < film->len && tag_length(film->bytes + at) + MARK_MAX <= FILM_TAG_MAX) {
        at += tag_length(film->bytes + at);
    }
    return at == film->len && at > FILE_HEADER;
}

int film_make(struct film *film, struct run *run, struct error *err)
{
    char path[PATH_SIZE], line[2 * PATH_SIZE];
    (void)snprintf(path, sizeof(path), "%s/film.flv", run_dir(run));
    (void)snprintf(line, sizeof(line), MAKE, FILM_MS / 1000, path);
    const char *const argv[] = {"timeout", "60", "sh", "-c", line, NULL};
    int status = hosts_run(run_hosts(run), argv);
    FILE *f = status == 0 ? fopen(path, "re") : NULL;
    if (f == NULL) {
        return error_set(err, WEIR_EIO, "no test video: ffmpeg ended with %d (see commands)",
                         status);
    }
    film->bytes = memory_need(malloc(FILM_MAX));
    film->len = fread(film->bytes, 1, FILM_MAX, f);
    (void)fclose(f);
    (void)unlink(path);
    return is_whole(film) ? 0 : error_set(err, WEIR_EIO, "the test video is malformed");
}

void film_close(struct film *film)
{
    free(film->bytes);
    *film = (struct film){0};
}

/* --- A stream --- */

static bool is_packet(const uint8_t *tag, uint8_t kind)
{
    return (tag[0] == TAG_AUDIO || tag[0] == TAG_VIDEO) && tag[TAG_HEADER + 1] == kind;
}

/* Only the first loop has the metadata and the codecs' configurations. */
static bool is_sent(const struct film_stream *s, const uint8_t *tag)
{
    if (is_packet(tag, PACKET_FRAME)) {
        return get_24(tag + TAG_TIME_AT) < FILM_MS;
    }
    return s->n_loops == 0 && !is_packet(tag, PACKET_END);
}

static const uint8_t *next_tag(struct film_stream *s)
{
    for (;;) {
        if (s->at == s->film->len) {
            s->at = FILE_HEADER;
            s->n_loops++;
        }
        const uint8_t *tag = s->film->bytes + s->at;
        s->at += tag_length(tag);
        if (is_sent(s, tag)) {
            return tag;
        }
    }
}

/* A NAL unit with its length. The text has no zeros, so it needs no escapes. */
static size_t put_mark(struct film_stream *s, uint8_t *out)
{
    uint8_t *nal = out + NAL_LENGTH;
    size_t n =
        str_print((char *)nal + 3, MARK_MAX - NAL_LENGTH - 3,
                  HLS_MARK_SESSION "%u" HLS_MARK_FRAME "%" PRIu32, s->session, s->n_frames++);
    nal[0] = NAL_SEI;
    nal[1] = SEI_USER_DATA;
    nal[2] = (uint8_t)n;
    nal[3 + n] = NAL_STOP;
    put_number(out, NAL_LENGTH, 4 + n);
    return NAL_LENGTH + 4 + n;
}

size_t film_next(struct film_stream *s, uint8_t out[FILM_TAG_MAX])
{
    if (s->at == 0) {
        memcpy(out, s->film->bytes, FILE_HEADER);
        s->at = FILE_HEADER;
        return FILE_HEADER;
    }
    const uint8_t *tag = next_tag(s);
    const bool is_marked = tag[0] == TAG_VIDEO && is_packet(tag, PACKET_FRAME);
    const size_t head = TAG_HEADER + (is_marked ? VIDEO_HEADER : 0);
    const size_t rest = tag_length(tag) - TAG_TRAILER - head;
    memcpy(out, tag, head);
    size_t len = head + (is_marked ? put_mark(s, out + head) : 0);
    memcpy(out + len, tag + head, rest);
    len += rest;

    const uint32_t ms = (s->n_loops * FILM_MS) + get_24(tag + TAG_TIME_AT);
    put_number(out + TAG_SIZE_AT, 3, len - TAG_HEADER);
    put_number(out + TAG_TIME_AT, 3, ms);
    out[TAG_TIME_AT + 3] = (uint8_t)(ms >> 24);
    put_number(out + len, TAG_TRAILER, len);
    return len + TAG_TRAILER;
}
