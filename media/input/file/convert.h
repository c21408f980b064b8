/* Converts a file into the renditions of a recording (docs/internals/uploads.md). The same job
 * gives the same segments on every node, so one can continue where another has stopped. */
#ifndef MEDIA_INPUT_FILE_CONVERT_H
#define MEDIA_INPUT_FILE_CONVERT_H

#include "media/input/file/wire.h"

struct file_source {
    uint64_t length;
    void *data;
    /* Bytes that include the one at `offset`, valid until the next call. It can't fail. */
    struct file_range (*read)(void *data, uint64_t offset);
};

/* Writes frames of wire.h to `fd`, up to END or REFUSAL. Needs input_libraries_load. After an
 * error, another try may succeed. */
int file_convert(const struct file_source *source, const struct file_job *job, int fd);

/* The process `weir convert`: enters the sandbox, and converts one file. With FILE_PROBE_ARGUMENT,
 * it only checks a file's beginning. Any other argument names a rendition, which it encodes from a
 * recording (reencode.h). Does not return. */
int file_convert_main(unsigned long memory_bytes, const char *argument);

#endif
