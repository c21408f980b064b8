/* Offers of WHIP encoders. Each accepted one has an answer within the limit. */
#include <assert.h>

#include "media/input/whip/sdp.h"
#include "media/input/wire.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const struct sdp_local local = {"ufrag", "password", "::1", 1945};
    struct sdp_offer offer;
    struct bytes answer;
    if (sdp_parse((const char *)data, size, &offer, NULL) == 0) {
        bytes_init(&answer, INPUT_ANSWER_MAX);
        sdp_put_answer(&answer, &offer, &local, offer.fingerprint);
        assert(bytes_error(&answer) == 0);
        bytes_close(&answer);
    }
    return 0;
}
