/* Chooses the first usable video and sound in a camera's SDP (RFC 8866). All that it can't read is
 * ignored. Pure. */
#ifndef MEDIA_INPUT_PULL_RTSP_DESCRIPTION_H
#define MEDIA_INPUT_PULL_RTSP_DESCRIPTION_H

#include <stddef.h>

#include "media/source/address.h"

enum rtsp_kind { RTSP_VIDEO, RTSP_SOUND, RTSP_KINDS };
enum rtsp_codec {
    RTSP_NO_CODEC,
    RTSP_H264,
    RTSP_HEVC,
    RTSP_AAC,
    RTSP_LATM,
    RTSP_OPUS,
    RTSP_ALAW,
    RTSP_ULAW,
    RTSP_L16,
};

struct rtsp_format {
    enum rtsp_codec codec;
    uint32_t hz, channels;
    uint32_t size_bits, index_bits; /* of the headers of AAC frames */
    /* Parameter sets behind start codes, which may be missing; or as in media/codec/codec.h. */
    uint8_t config[2048];
    size_t config_len;
    char control[SOURCE_URL_MAX];
};

struct rtsp_description {
    struct rtsp_format formats[RTSP_KINDS];
    char control[SOURCE_URL_MAX];
    char other_video[24]; /* the name of an unsupported codec; "": none */
};

/* Changes the text. */
void rtsp_description_parse(char *text, struct rtsp_description *ret_description);

#endif
