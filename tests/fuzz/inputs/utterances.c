/* Any bytes as the input of `weir utterances`: an init segment, and from the first `moof` on a
 * segment. Pieces must be in order, and within their limit. */
#include <stdlib.h>
#include <string.h>

#include "media/input/speech/decoder.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void on_piece(void *data, const struct split_audio *piece)
{
    int64_t *end_ms = data;
    const int64_t ms = (int64_t)piece->n_samples / SPLIT_SAMPLES_PER_MS;
    if (piece->start_ms < *end_ms || ms == 0 || ms > SPLIT_PIECE_MS_MAX) {
        abort();
    }
    *end_ms = piece->start_ms + ms;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const uint8_t *type = size > 8 ? memmem(data + 4, size - 4, "moof", 4) : NULL;
    if (type == NULL) {
        return 0;
    }
    const size_t init_len = (size_t)(type - data) - 4;
    int64_t end_ms = 0;
    struct splitter *splitter =
        splitter_new((enum split_mode)(size % SPLIT_MODES), 0, on_piece, &end_ms);
    struct speech_decoder *decoder = speech_decoder_new(splitter);
    if (splitter == NULL || decoder == NULL) {
        abort();
    }
    speech_decoder_init(decoder, data, init_len);
    speech_decoder_media(decoder, data + init_len, size - init_len, 0);
    speech_decoder_break(decoder);
    if (splitter_done_ms(splitter) < end_ms) {
        abort();
    }
    speech_decoder_free(decoder);
    splitter_free(splitter);
    return 0;
}
