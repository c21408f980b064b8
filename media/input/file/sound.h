/* A file's sound as AAC in stereo at 48 kHz, without gaps. Frames begin at multiples of their
 * length, so two conversions fit together. Times are ticks of the recording. Inside the sandbox. */
#ifndef MEDIA_INPUT_FILE_SOUND_H
#define MEDIA_INPUT_FILE_SOUND_H

#include "media/input/file/losses.h"
#include "media/package/packager.h"

struct file_sound;

/* Gives the packager its configuration. Free *ret_sound, also after an error. */
int file_sound_new(const struct file_source *source, const struct file_survey *survey, int64_t from,
                   struct file_loss_report *losses, struct packager *packager,
                   struct file_sound **ret_sound, struct error *err);
void file_sound_free(struct file_sound *s); /* may be NULL */
/* Gives the packager the frames that begin before that time. */
int file_sound_until(struct file_sound *s, int64_t ticks);
/* True if no packet so far could be decoded. */
bool file_sound_is_unreadable(const struct file_sound *s);

#endif
