#include "media/image/emote.h"

#include "media/image/film.h"

#define FRAMES_MAX 200
#define RATIO_MAX  4
#define HEIGHT     56 /* twice that of a line */

static struct film_size scale(int width, int height)
{
    return (struct film_size){width * HEIGHT / height, HEIGHT};
}

int emote_convert(const uint8_t *data, size_t n, struct bytes *out)
{
    struct film film = {.frames_max = FRAMES_MAX, .ratio_max = RATIO_MAX, .scale = scale};
    int rc = film_decode(&film, data, n);
    if (rc == 0) {
        rc = film_encode(&film, 90, 1, EMOTE_RESULT_MAX, out);
        for (unsigned step = 1; rc == WEIR_ETOOBIG && step <= 8; step *= 2) {
            rc = film_encode(&film, 50, step, EMOTE_RESULT_MAX, out);
        }
    }
    film_close(&film);
    return rc;
}
