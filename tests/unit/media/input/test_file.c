/* The converter of uploads: its wire, and what it does when memory is short. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "../../nomem_countdown.h"
#include "media/input/file/demux.h"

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

static void wire__keeps_its_layout(void **state)
{
    const struct file_job job = {5000000000, 2000, {[1] = {3, 540000}}, "360p audio"};
    const struct file_plan plan = {900000, {{"", "360p"}}};
    struct bytes golden =
        read_and_close(fopen(TESTS_DIR "/golden/media/convert_wire_v1.bin", "rbe"));
    struct bytes out;
    (void)state;
    bytes_init(&out, FILE_MAX);
    file_put_job(&out, &job);
    file_put_range(&out, FILE_READ, &(struct file_range){.offset = 8});
    file_put_range(&out, FILE_PIECE, &(struct file_range){7, (const uint8_t *)"abc", 3});
    file_put_plan(&out, &plan);
    file_put_refusal(&out, "empty no sound");
    assert_int_equal(out.len, golden.len);
    assert_memory_equal(out.data, golden.data, out.len);
    bytes_close(&out);
    bytes_close(&golden);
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

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(wire__keeps_its_layout),
        cmocka_unit_test(lack_of_memory__neither_refuses_nor_shortens_a_file),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
