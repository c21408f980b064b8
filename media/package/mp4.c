#include "media/package/mp4.h"

#include <stdlib.h>
#include <string.h>

#include "media/intake/still.h"
#include "media/package/box.h"
#include "media/package/cadence.h"
#include "media/package/cmaf.h"

#define MOVIE_HZ          1000
#define HZ_MAX            1000000
#define TICKS_MAX         (1ll << 42)
#define ENTRIES_MAX       1000
#define VIDEO_ENTRY_BYTES 78 /* before its boxes */
#define DRIFT_PER_S       100 /* a sample is stretched when the next one is further off than 1/this s */
#define AUDIO_CHANNELS_AT 16 /* in its entry */
#define INIT_MAX          (64u << 10)
/* Pictures of the placeholder are shorter; those of a stream that has only sound are longer. */
#define PLACEHOLDER_TICKS (CMAF_VIDEO_HZ / 2)
#define PROFILE_HIGH      100 /* of H.264 */
#define NOT_SYNC          0x00010000u

enum { VIDEO, AUDIO, TRACKS };
enum table { ENTRIES, DURATIONS, COMPOSITIONS, SYNCS, CHUNKS, SIZES, OFFSETS, FIRST_TRAK, TABLES };

struct track {
    struct bytes tables[TABLES];
    int64_t hz, input_hz; /* 0: no init segment has this track */
    uint32_t n_entries, entry, n_samples, n_chunks;
    int64_t first, last; /* times of the first and the newest sample */
    int64_t duration;    /* of the newest sample, which is not in its table yet */
};

struct mp4 {
    struct track tracks[TRACKS];
    uint64_t bytes;   /* of all segments */
    int64_t shift_us; /* from the input's times to the file's */
    bool jumps, strict;
    struct bytes init; /* of the segments that follow */
    bool init_used;    /* the tracks have its entries */
    bool has_stream;   /* the tracks have more than the placeholder */
};

struct mp4 *mp4_new(void)
{
    struct mp4 *m = calloc(1, sizeof(*m));
    for (unsigned i = 0; m != NULL && i < TRACKS * TABLES; i++) {
        bytes_init(&m->tracks[i / TABLES].tables[i % TABLES], MP4_INDEX_MAX);
    }
    if (m != NULL) {
        bytes_init(&m->init, INIT_MAX);
    }
    return m;
}

void mp4_free(struct mp4 *m)
{
    for (unsigned i = 0; m != NULL && i < TRACKS * TABLES; i++) {
        bytes_close(&m->tracks[i / TABLES].tables[i % TABLES]);
    }
    if (m != NULL) {
        bytes_close(&m->init);
    }
    free(m);
}

void mp4_be_strict(struct mp4 *m)
{
    m->strict = true;
}

static int tables_error(const struct mp4 *m)
{
    int rc = 0;
    for (unsigned i = 0; rc == 0 && i < TRACKS * TABLES; i++) {
        rc = bytes_error(&m->tracks[i / TABLES].tables[i % TABLES]);
    }
    return rc;
}

static struct box_contents table(const struct track *t, enum table which)
{
    return (struct box_contents){t->tables[which].data, t->tables[which].len};
}

static int64_t rescale(int64_t ticks, int64_t from_hz, int64_t to_hz)
{
    return ticks / from_hz * to_hz + ticks % from_hz * to_hz / from_hz;
}

/* --- Init segments --- */

static int choose_entry(struct track *t, struct box_contents entry)
{
    struct box_contents rest = table(t, ENTRIES);
    t->entry = 1;
    for (struct box_contents known; (known = box_next(&rest, NULL)).data != NULL; t->entry++) {
        if (memcmp(known.data - 4, entry.data - 4, 4) != 0) {
            return WEIR_EVERSION;
        }
        if (known.len == entry.len && memcmp(known.data, entry.data, entry.len) == 0) {
            return 0;
        }
    }
    box_copy(&t->tables[ENTRIES], entry);
    return ++t->n_entries <= ENTRIES_MAX ? 0 : WEIR_ETOOBIG;
}

static struct box_contents traks_of_init(const struct mp4 *m)
{
    return box_find((struct box_contents){m->init.data, m->init.len}, "moov");
}

static struct box_contents entry_of(struct box_contents trak)
{
    struct box_contents entries = box_skip(box_find(trak, "mdia/minf/stbl/stsd"), 8);
    return box_next(&entries, NULL);
}

int mp4_init(struct mp4 *m, const uint8_t *data, size_t len)
{
    bytes_reset(&m->init);
    bytes_put(&m->init, data, len);
    m->init_used = false;
    if (bytes_error(&m->init) != 0) {
        return bytes_error(&m->init);
    }
    return traks_of_init(m).data != NULL ? 0 : WEIR_EPROTO;
}

static int use_init(struct mp4 *m)
{
    struct box_contents rest = traks_of_init(m);
    m->init_used = true;
    int rc = rest.data != NULL ? 0 : WEIR_EPROTO;
    for (struct box_contents trak; rc == 0 && (trak = box_next(&rest, "trak")).data != NULL;) {
        uint32_t id = box_number(box_find(trak, "tkhd"), 12);
        uint32_t hz = box_number(box_find(trak, "mdia/mdhd"), 12);
        struct box_contents entry = entry_of(trak);
        if (id < 1 || id > TRACKS || hz < MOVIE_HZ || hz > HZ_MAX || entry.data == NULL) {
            return WEIR_EPROTO;
        }
        struct track *t = &m->tracks[id - 1];
        if (t->hz == 0) {
            t->hz = hz;
            bytes_put(&t->tables[FIRST_TRAK], trak.data, trak.len);
        }
        t->input_hz = hz;
        rc = choose_entry(t, entry);
    }
    return rc != 0 ? rc : tables_error(m);
}

/* --- The placeholder --- */

static bool is_placeholder(const struct mp4 *m, struct box_contents segment)
{
    struct box_contents boxes =
        box_skip(entry_of(box_find(traks_of_init(m), "trak")), VIDEO_ENTRY_BYTES);
    const struct box_contents record = box_next(&boxes, "avcC");
    const struct box_contents traf = box_find(segment, "moof/traf");
    return record.len == still_config_len && memcmp(record.data, still_config, record.len) == 0 &&
           box_number(box_find(traf, "tfhd"), 4) == VIDEO + 1 &&
           box_number(box_find(traf, "trun"), 12) < PLACEHOLDER_TICKS;
}

static bool is_above_high(struct box_contents entry)
{
    const struct box_contents record = box_find(box_skip(entry, VIDEO_ENTRY_BYTES), "avcC");
    return (box_number(record, 0) >> 16 & 0xff) > PROFILE_HIGH;
}

/* True when the init segment has the codecs of the tracks, their kind of profile, and their sample
 * rate and channels. */
static bool init_fits(const struct mp4 *m)
{
    struct box_contents rest = traks_of_init(m);
    for (unsigned i = 0; i < TRACKS; i++) {
        const struct box_contents trak = box_next(&rest, "trak"), entry = entry_of(trak);
        const struct box_contents known = entry_of(table(&m->tracks[i], FIRST_TRAK));
        if (entry.data == NULL || known.data == NULL) {
            continue;
        }
        if (memcmp(entry.data - 4, known.data - 4, 4) != 0 ||
            box_number(box_find(trak, "mdia/mdhd"), 12) != m->tracks[i].hz ||
            (i == VIDEO && is_above_high(entry) != is_above_high(known)) ||
            (i == AUDIO &&
             box_number(entry, AUDIO_CHANNELS_AT) != box_number(known, AUDIO_CHANNELS_AT))) {
            return false;
        }
    }
    return true;
}

static void forget_tracks(struct mp4 *m)
{
    for (unsigned i = 0; i < TRACKS; i++) {
        struct track empty = {0};
        for (unsigned j = 0; j < TABLES; j++) {
            bytes_reset(&m->tracks[i].tables[j]);
            empty.tables[j] = m->tracks[i].tables[j];
        }
        m->tracks[i] = empty;
    }
    m->jumps = true;
}

/* --- Segments --- */

/* Makes the track's next sample start at this time of the input. */
static void align(struct mp4 *m, struct track *t, int64_t input)
{
    int64_t us = rescale(input, t->input_hz, HZ_MAX);
    if (m->jumps) {
        m->shift_us = rescale(t->last + t->duration, t->hz, HZ_MAX) - us;
        m->jumps = false;
    }
    int64_t step = rescale(us + m->shift_us, HZ_MAX, t->hz) - t->last;
    if (t->n_samples == 0) {
        t->first = t->last = step;
    } else if (llabs(step - t->duration) > t->hz / DRIFT_PER_S) {
        t->duration = step < 1 ? 1 : step < INT32_MAX ? step : INT32_MAX;
    }
}

static uint32_t add_sample(struct track *t, struct box_contents sample, bool video)
{
    if (t->n_samples++ > 0) {
        cadence_put(&t->tables[DURATIONS], (uint32_t)t->duration);
    }
    t->last += t->duration;
    t->duration = (uint32_t)rescale(box_number(sample, 0), t->input_hz, t->hz);
    bytes_put_be32(&t->tables[SIZES], box_number(sample, 4));
    if (video) {
        cadence_put(&t->tables[COMPOSITIONS], box_number(sample, 12));
    }
    if (video && (box_number(sample, 8) & NOT_SYNC) == 0) {
        bytes_put_be32(&t->tables[SYNCS], t->n_samples);
    }
    return box_number(sample, 4);
}

/* A track's samples of a fragment become one chunk. `moof` is the fragment's place in the
 * segment. */
static int add_chunk(struct mp4 *m, struct box_contents traf, size_t moof, size_t len)
{
    const struct box_contents tfdt = box_find(traf, "tfdt"), trun = box_find(traf, "trun");
    uint32_t id = box_number(box_find(traf, "tfhd"), 4), n = box_number(trun, 4);
    uint64_t time = (uint64_t)box_number(tfdt, 4) << 32 | box_number(tfdt, 8);
    uint64_t at = moof + box_number(trun, 8);
    bool video = id == VIDEO + 1;
    size_t each = video ? 16 : 12;
    if (id < 1 || id > TRACKS || m->tracks[id - 1].hz == 0 || n == 0 || trun.len != 12 + n * each ||
        time > TICKS_MAX) {
        return WEIR_EPROTO;
    }
    struct track *t = &m->tracks[id - 1];
    align(m, t, (int64_t)time);
    bytes_put_be32(&t->tables[CHUNKS], ++t->n_chunks);
    bytes_put_be32(&t->tables[CHUNKS], n);
    bytes_put_be32(&t->tables[CHUNKS], t->entry);
    bytes_put_be64(&t->tables[OFFSETS], m->bytes + at);
    for (uint32_t i = 0; i < n; i++) {
        at += add_sample(t, box_skip(trun, 12 + i * each), video);
    }
    return at <= len && llabs(t->last) < TICKS_MAX ? 0 : WEIR_EPROTO;
}

int mp4_segment(struct mp4 *m, const uint8_t *data, size_t len, bool jumps)
{
    struct box_contents rest = {data, len};
    int rc = 0;
    m->jumps = m->jumps || jumps || m->bytes == 0;
    bool placeholder = is_placeholder(m, rest);
    if (!m->init_used && !init_fits(m)) {
        if (placeholder) {
            m->bytes += len;
            m->jumps = true;
            return 0;
        }
        if (!m->has_stream) {
            forget_tracks(m);
        } else if (m->strict) {
            return WEIR_EVERSION;
        }
    }
    m->has_stream = m->has_stream || !placeholder;
    if (!m->init_used) {
        rc = use_init(m);
    }
    for (struct box_contents moof; rc == 0 && (moof = box_next(&rest, "moof")).data != NULL;) {
        size_t at = (size_t)(moof.data - data) - BOX_HEAD;
        for (struct box_contents traf; rc == 0 && (traf = box_next(&moof, "traf")).data != NULL;) {
            rc = add_chunk(m, traf, at, len);
        }
    }
    m->bytes += len;
    return rc != 0 ? rc : rest.len != 0 ? WEIR_EPROTO : tables_error(m);
}

int mp4_first_picture(const struct mp4 *m, const uint8_t *data, struct codec_video *ret_codec,
                      struct wire_video *ret_frame)
{
    const struct track *t = &m->tracks[VIDEO];
    uint8_t config[CODEC_VIDEO_CONFIG_MAX];
    struct box_contents boxes = box_skip(table(t, ENTRIES), BOX_HEAD + VIDEO_ENTRY_BYTES);
    const struct box_contents record = box_next(&boxes, NULL);
    if (t->n_samples == 0 || record.data == NULL || record.len > sizeof(config) - CODEC_TAG_SIZE) {
        return WEIR_EPROTO;
    }
    memcpy(config, t->tables[ENTRIES].data + 4, CODEC_TAG_SIZE);
    memcpy(config + CODEC_TAG_SIZE, record.data, record.len);
    size_t skipped =
        memcmp(config, codec_video_tags[CODEC_H264], CODEC_TAG_SIZE) == 0 ? CODEC_TAG_SIZE : 0;
    *ret_frame = (struct wire_video){.key = true,
                                     .data = data + load_be64(t->tables[OFFSETS].data),
                                     .len = box_number(table(t, SIZES), 0)};
    return codec_video_parse(config + skipped, CODEC_TAG_SIZE + record.len - skipped, ret_codec,
                             NULL);
}

/* --- The index --- */

static void put_table(struct bytes *b, const char type[4], uint8_t version, size_t n,
                      struct box_contents rows)
{
    if (n > 0) {
        size_t at = full_box(b, type, version, 0);
        box_zeros(b, memcmp(type, "stsz", 4) == 0 ? 4 : 0);
        bytes_put_be32(b, (uint32_t)n);
        bytes_put(b, rows.data, rows.len);
        box_end(b, at);
    }
}

/* Starts one of the headers, up to its duration. */
static size_t timed_box(struct bytes *b, const char type[4], int64_t hz, int64_t duration)
{
    size_t at = full_box(b, type, 1, 0);
    box_zeros(b, 16);
    bytes_put_be32(b, (uint32_t)hz);
    bytes_put_be64(b, (uint64_t)duration);
    return at;
}

/* Ends with the offsets of the chunks. */
static void put_media(struct bytes *b, const struct track *t)
{
    const struct box_contents first = table(t, FIRST_TRAK);
    size_t mdia = box(b, "mdia"),
           at = timed_box(b, "mdhd", t->hz, t->last + t->duration - t->first);
    bytes_put_be32(b, box_number(box_find(first, "mdia/mdhd"), 20)); /* the language */
    box_end(b, at);
    box_copy(b, box_find(first, "mdia/hdlr"));
    size_t minf = box(b, "minf");
    box_copy(b, box_find(first, "mdia/minf/vmhd"));
    box_copy(b, box_find(first, "mdia/minf/smhd"));
    box_copy(b, box_find(first, "mdia/minf/dinf"));
    at = box(b, "stbl");
    put_table(b, "stsd", 0, t->n_entries, table(t, ENTRIES));
    put_table(b, "stts", 0, t->tables[DURATIONS].len / 8, table(t, DURATIONS));
    put_table(b, "ctts", 1, t->tables[COMPOSITIONS].len / 8, table(t, COMPOSITIONS));
    put_table(b, "stss", 0, t->tables[SYNCS].len / 4, table(t, SYNCS));
    put_table(b, "stsc", 0, t->n_chunks, table(t, CHUNKS));
    put_table(b, "stsz", 0, t->n_samples, table(t, SIZES));
    put_table(b, "co64", 0, t->n_chunks, table(t, OFFSETS));
    box_end(b, at);
    box_end(b, minf);
    box_end(b, mdia);
}

static void put_edit(struct bytes *b, int64_t ms, int64_t from)
{
    bytes_put_be64(b, (uint64_t)ms);
    bytes_put_be64(b, (uint64_t)from);
    bytes_put_be32(b, 0x10000); /* normal speed */
}

/* The file starts when its first picture is shown. */
static void put_track(struct bytes *b, const struct mp4 *m, unsigned index, int64_t ms)
{
    const struct track *t = &m->tracks[index], *video = &m->tracks[VIDEO];
    const struct box_contents old = box_skip(box_find(table(t, FIRST_TRAK), "tkhd"), 24);
    int64_t shown = video->first + (int32_t)box_number(table(video, COMPOSITIONS), 4);
    int64_t delay = t->first - rescale(shown, video->hz, t->hz);
    int64_t wait_ms = delay > 0 ? rescale(delay, t->hz, MOVIE_HZ) : 0;
    int64_t own = t->last + t->duration - t->first + (delay < 0 && t != video ? delay : 0);
    int64_t own_ms = t == video ? ms : rescale(own > 0 ? own : 0, t->hz, MOVIE_HZ);
    size_t trak = box(b, "trak"), at = full_box(b, "tkhd", 1, 3 /* enabled, in movie */);
    box_zeros(b, 16);
    bytes_put_be32(b, index + 1);
    box_zeros(b, 4);
    bytes_put_be64(b, (uint64_t)(wait_ms + own_ms));
    bytes_put(b, old.data, old.len);
    box_end(b, at);
    size_t edts = box(b, "edts");
    at = full_box(b, "elst", 1, 0);
    bytes_put_be32(b, wait_ms > 0 ? 2 : 1);
    if (wait_ms > 0) {
        put_edit(b, wait_ms, -1);
    }
    put_edit(b, own_ms, delay < 0 ? -delay : 0);
    box_end(b, at);
    box_end(b, edts);
    put_media(b, t);
    box_end(b, trak);
}

int mp4_index(struct mp4 *m, struct bytes *out)
{
    struct track *video = &m->tracks[VIDEO];
    size_t ends[TRACKS];
    if (video->n_samples == 0) {
        return WEIR_EPROTO;
    }
    for (unsigned i = 0; i < TRACKS; i++) {
        cadence_put(&m->tracks[i].tables[DURATIONS], (uint32_t)m->tracks[i].duration);
    }
    video->last += cadence_restore(&video->tables[DURATIONS], &video->tables[COMPOSITIONS]);
    int64_t ms = rescale(video->last + video->duration - video->first, video->hz, MOVIE_HZ);
    size_t at = box(out, "ftyp");
    bytes_put(out, "isom\0\0\0\0isomiso4mp41", 20);
    box_end(out, at);
    size_t moov = box(out, "moov");
    at = timed_box(out, "mvhd", MOVIE_HZ, ms);
    box_movie_defaults(out);
    box_end(out, at);
    for (unsigned i = 0; i < TRACKS; i++) {
        if (m->tracks[i].n_samples > 0) {
            put_track(out, m, i, ms);
        }
        ends[i] = out->len;
    }
    box_end(out, moov);
    bytes_put(out, "\0\0\0\1mdat", BOX_HEAD); /* 1: the size has 64 bits */
    bytes_put_be64(out, m->bytes + 2 * BOX_HEAD);
    for (unsigned i = 0; bytes_error(out) == 0 && i < TRACKS; i++) {
        for (at = ends[i] - m->tracks[i].tables[OFFSETS].len; at < ends[i]; at += 8) {
            store_be64(out->data + at, load_be64(out->data + at) + out->len);
        }
    }
    return bytes_error(out) != 0 ? bytes_error(out) : tables_error(m);
}

uint64_t mp4_video_bytes(const uint8_t *index_end)
{
    return load_be64(index_end - 8) - 2 * (uint64_t)BOX_HEAD;
}

bool mp4_has_video(const uint8_t *data, size_t len)
{
    struct box_contents rest = {data, len};
    return box_next(&rest, "moov").data != NULL && rest.len > 2 * (size_t)BOX_HEAD;
}
