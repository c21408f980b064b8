/* Describes the PCM of ISO/IEC 23003-5 (`ipcm`, `fpcm`) in QuickTime's terms. FFmpeg 5.1 ignores
 * the sample size in `pcmC`, and would play noise. Inside the sandbox. */
#ifndef MEDIA_INPUT_FILE_MP4_PCM_H
#define MEDIA_INPUT_FILE_MP4_PCM_H

#include "media/input/file/formats.h"

/* Bytes that the demuxer reads in place of the file's. */
struct mp4_patches {
    unsigned n;
    struct mp4_patch {
        uint64_t offset;
        const char *bytes;
        size_t len;
    } all[2 * FILE_AUDIO_TRACKS_MAX];
};

void mp4_pcm_find(const struct file_source *source, struct mp4_patches *ret_patches);
/* `data` has the file's bytes from `offset` on. */
void mp4_pcm_apply(const struct mp4_patches *patches, uint64_t offset, uint8_t *data, size_t len);

#endif
