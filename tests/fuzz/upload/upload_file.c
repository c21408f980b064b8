/* Any bytes as an uploaded file, converted from the start and from the second segment. */
#include <fcntl.h>
#include <stdlib.h>
#include <sys/param.h>

#include "media/input/file/probe.h"
#include "media/input/file/survey.h"

#define PIECE_BYTES 1000
/* A few bytes can describe hours of large pictures. */
#define TICKS_MAX  (10 * FILE_HZ)
#define PIXELS_MAX (640 * 360)

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static struct file_range read_piece(void *data, uint64_t offset)
{
    const struct file_range *file = data;
    uint64_t from = offset - offset % PIECE_BYTES;
    if (offset >= file->len) {
        abort();
    }
    return (struct file_range){from, file->data + from, MIN(PIECE_BYTES, file->len - from)};
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static int fd = -1;
    struct file_range file = {0, data, size};
    const struct file_source source = {size, &file, read_piece};
    struct file_job job = {
        .length = size, .segment_ms = 500, .ladder = "160p audio", .adapts_timing = size % 2 == 0};
    struct file_survey s;
    if (fd < 0) {
        fd = open("/dev/null", O_WRONLY | O_CLOEXEC);
        if (input_libraries_load(NULL) != 0) {
            abort();
        }
        loaded.av_log_set_level(AV_LOG_QUIET);
    }
    (void)file_probe(&(struct file_range){size, data, size / 2}, NULL);
    if (size == 0 || file_survey(&source, &job, NULL, &s, NULL) != 0 || s.duration > TICKS_MAX ||
        s.width * s.height > PIXELS_MAX) {
        return 0;
    }
    if (file_convert(&source, &job, fd) == WEIR_ECLOSED) {
        abort();
    }
    for (unsigned i = 0; i < WIRE_RENDITIONS; i++) {
        job.next[i] = (struct file_position){1, s.segment_max};
    }
    (void)file_convert(&source, &job, fd);
    return 0;
}
