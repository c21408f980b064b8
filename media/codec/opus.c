#include "media/codec/opus.h"

#include <string.h>

#define HEAD_SIZE      19
#define SHORTEST       120u /* samples: 2.5 ms */
#define SAMPLES_MAX    5760
#define CELT_FULL_BAND 28u

int opus_describe(const uint8_t *head, size_t len, struct codec_audio *ret_audio, struct error *err)
{
    if (len < HEAD_SIZE || memcmp(head, "OpusHead", 8) != 0 || head[9] == 0) {
        return error_set(err, WEIR_EPROTO, "malformed Opus configuration");
    }
    if (head[9] > 2 || head[18] != 0) {
        return error_set(err, WEIR_EVERSION,
                         "Opus with %u separate channels is not supported. Set the encoder to "
                         "stereo, or to AAC.",
                         head[9]);
    }
    *ret_audio = (struct codec_audio){.id = CODEC_OPUS,
                                      .config_len = HEAD_SIZE,
                                      .sample_rate = 48000,
                                      .channels = head[9],
                                      .frame_samples = 8 * SHORTEST,
                                      .name = OPUS_NAME};
    memcpy(ret_audio->config, head, HEAD_SIZE);
    return 0;
}

uint32_t opus_samples(const uint8_t *packet, size_t len)
{
    static const uint32_t silk[] = {480, 960, 1920, 2880};
    if (len == 0 || ((packet[0] & 3) == 3 && len < 2)) {
        return 0;
    }
    unsigned config = packet[0] >> 3, code = packet[0] & 3u;
    uint32_t frame = config < 16 ? silk[config & (config < 12 ? 3 : 1)] : SHORTEST << (config & 3);
    uint32_t samples = frame * (code == 0 ? 1 : code < 3 ? 2 : packet[1] & 0x3fu);
    return samples <= SAMPLES_MAX ? samples : 0;
}

/* Equal frames of CELT, each with only its silence flag. */
size_t opus_silence(uint32_t samples, uint8_t ret_packet[CODEC_SILENCE_MAX])
{
    unsigned size = 3;
    while (size > 0 && samples % (SHORTEST << size) != 0) {
        size--;
    }
    size_t frames = samples / (SHORTEST << size), len = 2 + 2 * frames;
    if (len > CODEC_SILENCE_MAX) {
        return 0;
    }
    ret_packet[0] = (uint8_t)((CELT_FULL_BAND + size) << 3 | 3);
    ret_packet[1] = (uint8_t)frames;
    for (size_t i = 2; i < len; i += 2) {
        ret_packet[i] = 0xff;
        ret_packet[i + 1] = 0xfe;
    }
    return len;
}
