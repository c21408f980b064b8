/* Converts files of the working directory, and measures them with the ffmpeg command. */
#ifndef TESTS_UNIT_MEDIA_INPUT_CONVERTED_H
#define TESTS_UNIT_MEDIA_INPUT_CONVERTED_H

#include "media/input/file/wire.h"

/* Runs a shell command, which must succeed. It can use these functions:
 *
 *   ff ARGS                   ffmpeg
 *   film SECONDS FIRST ARGS   ffmpeg with two inputs. Frames, at 25 fps, show their numbers from
 *                             FIRST + 1 on. The audio has a tone in every odd second.
 *   erase FILE FROM N         zeroes N percent of the bytes
 *   halve FILE                truncates it */
void shell(const char *format, ...) __attribute__((format(printf, 1, 2)));
struct bytes file_bytes(const char *name);
void file_write(const char *name, const struct bytes *bytes);

struct converted {
    char texts[2048]; /* a line for REFUSAL, and for each tag, audio track, chapter and cue */
    struct file_losses losses;
    unsigned loss_bits; /* by kind */
};
/* Writes the source rendition to out.mp4. If it `resumes`, each run stores only one segment. */
struct converted convert(const char *name, uint8_t audio_track, bool resumes);

struct played {
    int frame_ms[UINT8_MAX + 1]; /* by number; -1: it is missing */
    int n_frames;
    int tone_start_ms, tone_ms;
    double energy[2]; /* left and right */
};
struct played play(const char *name, bool has_video, bool has_audio);

#endif
