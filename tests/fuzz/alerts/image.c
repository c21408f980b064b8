/* Any bytes as an animated WebP or a GIF. */
#include <stdlib.h>

#include "media/image/webp_animation.h"

#define SIDE       16
#define PIXELS_MAX (256 * 256) /* a few bytes can describe a large canvas */

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static struct film_size scale(int width, int height)
{
    if (width < 1 || height < 1) {
        abort();
    }
    return (struct film_size){SIDE, SIDE};
}

static int canvas_side(const uint8_t *field)
{
    return (load_le16(field) | (field[2] << 16)) + 1;
}

static bool is_small(int width, int height)
{
    return (int64_t)width * height <= (int64_t)PIXELS_MAX;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct film film = {.frames_max = 8, .ratio_max = 12, .scale = scale};
    int rc = WEIR_EINVAL;
    av_log_set_level(AV_LOG_QUIET);
    if (webp_is_animated(data, size)) {
        if (is_small(canvas_side(data + 24), canvas_side(data + 27))) {
            rc = webp_decode_animation(&film, data, size);
        }
    } else if (picture_kind(data, size) == AV_CODEC_ID_GIF &&
               is_small(load_le16(data + 6), load_le16(data + 8))) {
        rc = film_decode(&film, data, size);
    }
    if (film.n > film.frames_max || (rc == 0 && film.n == 0)) {
        abort();
    }
    film_close(&film);
    return 0;
}
