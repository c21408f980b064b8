/* The converter of uploads: its wire, its choice of tracks, and a lack of memory. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "../../nomem_countdown.h"
#include "media/input/file/survey.h"

#define FILE_MAX (1U << 20)

static struct bytes read_and_close(FILE *file)
{
    struct bytes all;
    assert_non_null(file);
    bytes_init(&all, FILE_MAX);
    assert_int_equal(fseek(file, 0, SEEK_SET), 0);
    all.len = fread(bytes_reserve(&all, FILE_MAX), 1, FILE_MAX, file);
    assert_int_equal(fclose(file), 0);
    return all;
}

/* The first frame is a JOB, which must also survive reading. */
static void assert_golden(struct bytes *out, const char *path)
{
    struct bytes golden = read_and_close(fopen(path, "rbe"));
    struct wire_frame f;
    struct file_job job;
    assert_int_equal(out->len, golden.len);
    assert_memory_equal(out->data, golden.data, out->len);
    assert_int_equal(wire_next(golden.data, golden.len, &f, NULL), 1);
    assert_int_equal(file_get_job(&f, &job), 0);
    bytes_reset(out);
    file_put_job(out, &job);
    assert_int_equal(out->len, f.size);
    assert_memory_equal(out->data, golden.data, f.size);
    bytes_close(&golden);
}

static void wire__keeps_its_layout(void **state)
{
    const struct file_job job = {5000000000, 2000, {[1] = {3, 540000}}, .ladder = "360p audio"};
    const struct file_plan plan = {900000, {{"", "360p"}}};
    struct bytes out;
    (void)state;
    bytes_init(&out, FILE_MAX);
    file_put_job(&out, &job);
    file_put_range(&out, FILE_READ, &(struct file_range){.offset = 8});
    file_put_range(&out, FILE_PIECE, &(struct file_range){7, (const uint8_t *)"abc", 3});
    file_put_plan(&out, &plan);
    file_put_refusal(&out, "empty no sound");
    assert_golden(&out, TESTS_DIR "/golden/media/convert_wire_v1.bin");
    bytes_close(&out);
}

static void wire__keeps_the_layout_of_contents(void **state)
{
    const struct file_losses losses = {{[FILE_LOSS_AUDIO] = {300, 1000, 2500}}};
    const struct file_job job = {5000000000, 2000, {[1] = {3, 540000}}, "360p audio", 2,
                                 losses,     true};
    const uint8_t cues[] = {[7] = 5, [9] = 200, 'H', 'i', 0};
    struct bytes out;
    (void)state;
    bytes_init(&out, FILE_MAX);
    file_put_job(&out, &job);
    file_put_range(&out, FILE_PROBE, &(struct file_range){9, (const uint8_t *)"abc", 3});
    file_put_tags(&out, &(struct file_tags){1000000000000, "Concert"});
    file_put_audio_track(&out, &(struct file_audio_track){2, true, 6, "de", "Hall"});
    file_put_chapter(&out, &(struct file_chapter){60000, "Encore"});
    file_put_subtitles(&out, &(struct file_subtitles){"en", cues, sizeof(cues)});
    file_put_losses(&out, &losses);
    assert_golden(&out, TESTS_DIR "/golden/media/convert_wire_contents.bin");
    bytes_close(&out);
}

static struct file_range read_whole(void *data, uint64_t offset)
{
    const struct bytes *file = data;
    (void)offset;
    return (struct file_range){0, file->data, file->len};
}

static unsigned count_frames(const struct bytes *frames, unsigned type)
{
    struct wire_frame f;
    unsigned n = 0;
    for (size_t at = 0; wire_next(frames->data + at, frames->len - at, &f, NULL) == 1;
         at += f.size) {
        n += f.type == type;
    }
    return n;
}

/* A refusal would erase the upload, and an early end would lose video. */
static void convert_with_each_failure(const char *path, unsigned n_parts)
{
    struct bytes file = read_and_close(fopen(path, "rbe"));
    const struct file_source source = {file.len, &file, read_whole};
    const struct file_job job = {.length = file.len, .segment_ms = 500, .ladder = "160p audio"};
    bool has_failed = true;
    for (unsigned i = 1; has_failed; i++) {
        FILE *out = tmpfile();
        assert_non_null(out);
        countdown = i;
        int rc = file_convert(&source, &job, fileno(out));
        has_failed = countdown == 0;
        countdown = 0;
        struct bytes frames = read_and_close(out);
        assert_true(rc == 0 || has_failed);
        assert_int_equal(count_frames(&frames, FILE_REFUSAL), 0);
        assert_int_equal(count_frames(&frames, WIRE_END), rc == 0);
        assert_true(rc != 0 || count_frames(&frames, WIRE_PART) == n_parts);
        bytes_close(&frames);
    }
    bytes_close(&file);
}

static void lack_of_memory__neither_refuses_nor_shortens_a_file(void **state)
{
    (void)state;
    assert_int_equal(input_libraries_load(NULL), 0);
    convert_with_each_failure(TESTS_DIR "/fuzz/corpus/upload_file/turned.mov", 4);
    convert_with_each_failure(TESTS_DIR "/fuzz/corpus/upload_file/ladder.mp4", 4);
}

/* 0.4 has copied some files that are now encoded, and cut them at their own key frames. */
static void encoding__continues_where_the_stored_segments_end(void **state)
{
    struct bytes file =
        read_and_close(fopen(TESTS_DIR "/fuzz/corpus/upload_file/turned.mov", "rbe"));
    const struct file_source source = {file.len, &file, read_whole};
    struct file_job job = {.length = file.len, .segment_ms = 500};
    struct wire_frame f = {0};
    struct wire_part part;
    FILE *out = tmpfile();
    (void)state;
    for (unsigned i = 0; i < WIRE_RENDITIONS; i++) {
        job.next[i] = (struct file_position){1, FILE_HZ / 5};
    }
    assert_non_null(out);
    assert_int_equal(input_libraries_load(NULL), 0);
    assert_int_equal(file_convert(&source, &job, fileno(out)), 0);
    struct bytes frames = read_and_close(out);
    for (size_t at = 0; f.type != WIRE_PART; at += f.size) {
        assert_int_equal(wire_next(frames.data + at, frames.len - at, &f, NULL), 1);
    }
    assert_int_equal(wire_get_part(&f, &part), 0);
    assert_int_equal(part.msn, 1);
    assert_int_equal(part.start, FILE_HZ / 5);
    bytes_close(&frames);
    bytes_close(&file);
}

struct switch_of_track {
    const char *file, *marker;
    size_t at; /* from the marker of each track */
    const char *bytes;
    bool disables;
};

/* `tracks` has a bit for each enum file_track. The files have video first. */
static void survey_with(const struct switch_of_track *with, unsigned tracks)
{
    struct bytes file = read_and_close(fopen(with->file, "rbe"));
    const struct file_source source = {file.len, &file, read_whole};
    const bool is_unmarked = tracks == 3 && strcmp(with->marker, "tkhd") == 0;
    const unsigned disabled = with->disables && !is_unmarked ? tracks : 0;
    struct file_survey s;
    struct error err = {0};
    size_t from = 0;
    for (unsigned track = 0; track < FILE_TRACKS; track++) {
        uint8_t *found =
            memmem(file.data + from, file.len - from, with->marker, strlen(with->marker));
        assert_non_null(found);
        from = (size_t)(found - file.data) + 1;
        if ((tracks >> track & 1) != 0) {
            memcpy(found + with->at, with->bytes, 3);
        }
    }
    int rc = file_survey(&source, &(struct file_job){.segment_ms = 1000}, NULL, &s, &err);
    bytes_close(&file);
    if (disabled == 3) {
        assert_int_equal(rc, FILE_REFUSED);
        assert_non_null(strstr(err.text, "disabled"));
        return;
    }
    assert_int_equal(rc, 0);
    assert_int_equal(s.has_video, disabled != 1U << FILE_VIDEO);
    assert_int_equal(s.has_sound, disabled != 1U << FILE_AUDIO);
    assert_int_equal(s.lacks_disabled, disabled != 0);
}

#define CORPUS      TESTS_DIR "/fuzz/corpus/upload_file/"
#define FLAG_LACING "\x9C\x81" /* another flag can replace it */

static void disabled_tracks__are_left_out_unlike_those_that_are_no_default(void **state)
{
    static const struct switch_of_track switches[] = {
        {CORPUS "h264.mp4", "tkhd", 5, "\0\0\2", true},
        {CORPUS "turned.mov", "tkhd", 5, "\0\0\0", true},
        {CORPUS "turned.mov", "tkhd", 5, "\0\0\1", false},
        {CORPUS "h264.mkv", FLAG_LACING, 0, "\xB9\x81\0", true},
        {CORPUS "vp8.webm", FLAG_LACING, 0, "\xB9\x81\0", true},
        {CORPUS "h264.mkv", FLAG_LACING, 0, "\xB9\x81\1", false},
        {CORPUS "h264.mkv", FLAG_LACING, 0, "\x88\x81\0", false}, /* FlagDefault */
    };
    (void)state;
    assert_int_equal(input_libraries_load(NULL), 0);
    for (size_t i = 0; i < sizeof(switches) / sizeof(switches[0]); i++) {
        for (unsigned tracks = 0; tracks < 1U << FILE_TRACKS; tracks++) {
            survey_with(&switches[i], tracks);
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(wire__keeps_its_layout),
        cmocka_unit_test(wire__keeps_the_layout_of_contents),
        cmocka_unit_test(encoding__continues_where_the_stored_segments_end),
        cmocka_unit_test(disabled_tracks__are_left_out_unlike_those_that_are_no_default),
        cmocka_unit_test(lack_of_memory__neither_refuses_nor_shortens_a_file),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
