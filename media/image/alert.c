#include "media/image/alert.h"

#include "media/image/artwork.h"
#include "media/image/webp_animation.h"

#define STILL_SIDE     640
#define ANIMATION_SIDE 360
#define RATIO_MAX      12
#define FRAMES_KEPT    75 /* encoding more would take too long */

static struct film_size scale(int width, int height)
{
    const int longer = FFMAX3(width, height, ANIMATION_SIDE);
    return (struct film_size){width * ANIMATION_SIDE / longer, height * ANIMATION_SIDE / longer};
}

/* Lowers the quality and the frame rate until the result fits. */
static int encode(const struct film *film, struct bytes *out)
{
    static const int qualities[] = {75, 45, 30, 20};
    const unsigned step = (film->n + FRAMES_KEPT - 1) / FRAMES_KEPT;
    int rc = WEIR_ETOOBIG;
    for (unsigned i = 0; rc == WEIR_ETOOBIG && i < FF_ARRAY_ELEMS(qualities); i++) {
        rc = film_encode(film, qualities[i], step << i, ALERT_IMAGE_RESULT_MAX, out);
    }
    return rc;
}

int alert_image_convert(const uint8_t *data, size_t n, struct bytes *out)
{
    const bool is_gif = picture_kind(data, n) == AV_CODEC_ID_GIF;
    if (!is_gif && !webp_is_animated(data, n)) {
        return artwork_convert_whole(data, n, STILL_SIDE, out);
    }
    struct film film = {.frames_max = FILM_FRAMES_MAX, .ratio_max = RATIO_MAX, .scale = scale};
    int rc = is_gif ? film_decode(&film, data, n) : webp_decode_animation(&film, data, n);
    if (rc == 0) {
        rc = encode(&film, out);
    }
    film_close(&film);
    return rc;
}
