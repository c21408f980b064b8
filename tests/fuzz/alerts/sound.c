/* Any bytes as the sound of an alert. */
#include <stdlib.h>

#include "media/input/libraries.h"
#include "media/input/sound/alert.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct bytes out;
    if (loaded.av_read_frame == NULL && input_libraries_load(NULL) != 0) {
        abort();
    }
    av_log_set_level(AV_LOG_QUIET);
    bytes_init(&out, (size_t)2 * ALERT_SOUND_RESULT_MAX);
    if (size > 0 && alert_sound_convert(data, size, &out) == 0 &&
        (out.len == 0 || out.len > ALERT_SOUND_RESULT_MAX)) {
        abort();
    }
    bytes_close(&out);
    return 0;
}
