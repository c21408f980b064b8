/* The sound of an alert. `weir alert-sound` converts one in its sandbox, like `weir picture`. */
#ifndef MEDIA_INPUT_SOUND_ALERT_H
#define MEDIA_INPUT_SOUND_ALERT_H

#include "base/bytes.h"

#define ALERT_SOUND_SECONDS_MAX 30
#define ALERT_SOUND_RESULT_MAX  (552U << 10)

/* An MP3, Ogg or WAV file becomes MP3 in stereo, without tags. Needs input_libraries_load.
 * WEIR_EINVAL: it is none of them, or has no readable sound. WEIR_ETOOBIG: it is too long. */
int alert_sound_convert(const uint8_t *data, size_t n, struct bytes *out);
/* As media_picture_main (media/image/picture.h). */
int alert_sound_main(unsigned long memory_bytes);

#endif
