/* Offers and fragments of WHIP encoders. Each accepted offer has an answer within the limit, and
 * no text restarts the ICE of itself. */
#include <assert.h>

#include "media/input/whip/sdp.h"
#include "media/input/whip/ufrags.h"
#include "media/input/wire.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const struct sdp_local local = {
        "ufrag", "password", {{"::1", 1945}, {"127.0.0.1", 1}}, 2, true};
    struct sdp_offer offer;
    struct bytes answer;
    const struct ufrags own = ufrags_of(data, size);
    const struct ufrags none = ufrags_of(data, 0);
    assert(!ufrags_are_changed(&own, data, size));
    assert(ufrags_are_changed(&none, data, size) == (own.sums[0] != 0));
    if (sdp_parse((const char *)data, size, &offer, NULL) == 0) {
        bytes_init(&answer, INPUT_ANSWER_MAX);
        sdp_put_answer(&answer, &offer, &local, offer.fingerprint);
        assert(bytes_error(&answer) == 0);
        bytes_close(&answer);
    }
    return 0;
}
