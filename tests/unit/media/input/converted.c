#include "converted.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/text/strbuf.h"
#include "media/input/file/convert.h"

#define FILE_MAX     (32U << 20)
#define PIECE_BYTES  50000
#define STEP_MS      10 /* of the measurements */
#define STEP_SAMPLES 80
#define BARS         8

static const char functions[] =
    "set -e; ff() { ffmpeg -nostdin -v fatal -y \"$@\"; };"
    "film() { s=$1; n=$2; shift 2; ff -f lavfi -i \"color=s=8x2:r=25:d=$s,"
    "geq='16+219*mod(floor((N+1+$n)/pow(2,X)),2)':128:128:i=n,scale=128:96:flags=neighbor\" "
    "-f lavfi -i \"aevalsrc='mod(floor(t),2)*sin(2764*t)/4':s=48000:d=$s\" \"$@\"; };"
    "erase() { dd if=/dev/zero of=$1 bs=$(($(wc -c <$1) / 100)) seek=$2 count=$3 "
    "conv=notrunc status=none; };"
    "halve() { truncate -s $(($(wc -c <$1) / 2)) $1; };";

void shell(const char *format, ...)
{
    char command[4096];
    struct strbuf b = strbuf_over(command, sizeof(command));
    va_list args;
    strbuf_put(&b, functions);
    va_start(args, format);
    strbuf_vprintf(&b, format, args);
    va_end(args);
    assert_true(strbuf_fits(&b));
    assert_int_equal(system(command), 0);
}

struct bytes file_bytes(const char *name)
{
    FILE *file = fopen(name, "rbe");
    struct bytes all;
    assert_non_null(file);
    bytes_init(&all, FILE_MAX);
    all.len = fread(bytes_reserve(&all, FILE_MAX), 1, FILE_MAX, file);
    assert_int_equal(fclose(file), 0);
    return all;
}

void file_write(const char *name, const struct bytes *bytes)
{
    FILE *file = fopen(name, "wbe");
    assert_non_null(file);
    assert_true(bytes->len == 0 || fwrite(bytes->data, bytes->len, 1, file) == 1);
    assert_int_equal(fclose(file), 0);
}

/* --- Converting --- */

static struct file_range read_piece(void *data, uint64_t offset)
{
    const struct bytes *file = data;
    const uint64_t from = offset - offset % PIECE_BYTES;
    assert_true(offset < file->len);
    return (struct file_range){from, file->data + from, MIN(PIECE_BYTES, file->len - from)};
}

static void describe(const struct wire_frame *f, struct strbuf *out)
{
    if (f->type == FILE_REFUSAL) {
        strbuf_printf(out, "refusal %.*s\n", (int)f->len, (const char *)f->payload);
    } else if (f->type == FILE_TAGS) {
        struct file_tags m;
        assert_int_equal(file_get_tags(f, &m), 0);
        strbuf_printf(out, "tags %" PRId64 " %s\n", m.date_ms / 1000, m.title);
    } else if (f->type == FILE_DESCRIPTION) {
        const char *text = NULL;
        assert_int_equal(file_get_description(f, &text), 0);
        strbuf_printf(out, "description %zu %.40s\n", strlen(text), text);
    } else if (f->type == FILE_COVER) {
        assert_int_equal(file_check_cover(f), 0);
        strbuf_put(out, "cover\n");
    } else if (f->type == FILE_AUDIO_TRACK) {
        struct file_audio_track m;
        assert_int_equal(file_get_audio_track(f, &m), 0);
        strbuf_printf(out, "%s %d %s\n", m.is_used ? "audio" : "unused", m.number, m.language);
    } else if (f->type == FILE_CHAPTER) {
        struct file_chapter m;
        assert_int_equal(file_get_chapter(f, &m), 0);
        strbuf_printf(out, "chapter %" PRId64 " %s\n", m.start_ms / 1000, m.title);
    } else if (f->type == FILE_SUBTITLES) {
        struct file_subtitles m;
        struct cursor list;
        assert_int_equal(file_get_subtitles(f, &m), 0);
        cursor_init(&list, m.cues, m.len);
        for (struct cue cue; cue_take(&list, &cue);) {
            strbuf_printf(out, "cue %s %" PRId64 "+%" PRId64 " %s\n", m.language,
                          cue.start_ms / 1000, cue.end_ms - cue.start_ms, cue.text);
        }
    }
}

/* Does what a node does. True: it was a segment of the source. */
static bool store(const struct wire_frame *f, struct file_job *job, struct bytes *mp4)
{
    struct wire_rendition rendition;
    struct wire_part part;
    if (f->type == FILE_LOSSES) {
        assert_int_equal(file_get_losses(f, &job->losses), 0);
    }
    if (f->type == WIRE_RENDITION && mp4->len == 0) {
        assert_int_equal(wire_get_rendition(f, &rendition), 0);
        bytes_put(mp4, rendition.init, rendition.init_len);
    }
    if (f->type != WIRE_PART || wire_get_part(f, &part) != 0 || part.rendition != 0) {
        return false;
    }
    bytes_put(mp4, part.data, part.len);
    for (unsigned i = 0; i < WIRE_RENDITIONS; i++) {
        job->next[i] = (struct file_position){part.msn + 1, part.start + part.duration};
    }
    return true;
}

struct converted convert(const char *name, uint8_t audio_track, bool resumes)
{
    struct converted c = {0};
    struct bytes file = file_bytes(name), mp4;
    const struct file_source source = {file.len, &file, read_piece};
    struct file_job job = {
        .length = file.len, .segment_ms = 1000, .audio_track = audio_track, .adapts_timing = true};
    bytes_init(&mp4, FILE_MAX);
    for (bool is_interrupted = true; is_interrupted;) {
        FILE *out = fopen("frames", "wbe");
        assert_non_null(out);
        assert_int_equal(file_convert(&source, &job, fileno(out)), 0);
        assert_int_equal(fclose(out), 0);
        struct bytes frames = file_bytes("frames");
        struct strbuf texts = strbuf_over(c.texts, sizeof(c.texts));
        struct wire_frame f;
        is_interrupted = false;
        for (size_t at = 0; !is_interrupted && at < frames.len; at += f.size) {
            assert_int_equal(wire_next(frames.data + at, frames.len - at, &f, NULL), 1);
            describe(&f, &texts);
            is_interrupted = store(&f, &job, &mp4) && resumes;
        }
        bytes_close(&frames);
    }
    file_write("out.mp4", &mp4);
    bytes_close(&mp4);
    bytes_close(&file);
    c.losses = job.losses;
    for (unsigned i = 0; i < FILE_LOSS_KINDS; i++) {
        c.loss_bits |= (unsigned)(c.losses.of[i].amount > 0) << i;
    }
    return c;
}

/* --- Playing --- */

static void measure_video(struct played *p)
{
    struct bytes all = file_bytes("video");
    for (size_t i = 0; i < all.len / BARS; i++) {
        unsigned number = 0;
        for (unsigned bar = 0; bar < BARS; bar++) {
            number |= (unsigned)(all.data[i * BARS + bar] > INT8_MAX) << bar;
        }
        if (number > 0 && p->frame_ms[number] < 0) {
            p->frame_ms[number] = (int)i * STEP_MS;
            p->n_frames++;
        }
    }
    bytes_close(&all);
}

static void measure_audio(struct played *p)
{
    struct bytes all = file_bytes("audio");
    float step[2 * STEP_SAMPLES];
    for (size_t i = 0; i < all.len / sizeof(step); i++) {
        const double before = p->energy[0] + p->energy[1];
        memcpy(step, all.data + i * sizeof(step), sizeof(step));
        for (unsigned k = 0; k < 2 * STEP_SAMPLES; k++) {
            p->energy[k % 2] += (double)(step[k] * step[k]);
        }
        if (p->energy[0] + p->energy[1] - before > 0.5) {
            p->tone_start_ms = p->tone_ms == 0 ? (int)i * STEP_MS : p->tone_start_ms;
            p->tone_ms += STEP_MS;
        }
    }
    bytes_close(&all);
}

struct played play(const char *name, bool has_video, bool has_audio)
{
    static const char video[] =
        "-vf scale=8:1:flags=area,format=gray -r 100 -fps_mode cfr -f rawvideo video";
    static const char audio[] = "-af aresample=8000:async=1:first_pts=0 -ac 2 -f f32le audio";
    struct played p = {0};
    memset(p.frame_ms, -1, sizeof(p.frame_ms));
    shell(": >video; : >audio; ff -max_error_rate 1 -analyzeduration 30M -i %s %s %s", name,
          has_video ? video : "", has_audio ? audio : "");
    measure_video(&p);
    measure_audio(&p);
    return p;
}
