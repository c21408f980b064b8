/* Chooses the video and audio tracks in a camera's SDP (RFC 8866). All that it can't read is
 * ignored. Pure. */
#ifndef MEDIA_INPUT_PULL_RTSP_DESCRIPTION_H
#define MEDIA_INPUT_PULL_RTSP_DESCRIPTION_H

#include <stddef.h>

#include "media/source/address.h"

#define RTSP_PARAMETERS_MAX 12288 /* those of Vorbis contain its codebooks */

enum rtsp_kind { RTSP_VIDEO, RTSP_SOUND, RTSP_KINDS };
enum rtsp_codec {
    RTSP_NO_CODEC, /* there is no track, or it is not supported */
    RTSP_H264,
    RTSP_HEVC,
    RTSP_MPEG_TS,
    RTSP_AAC,
    RTSP_LATM,
    RTSP_MPEG_AUDIO,
    RTSP_AMR,
    RTSP_OTHER_AUDIO,
};

struct rtsp_format {
    enum rtsp_codec codec;
    char name[48]; /* of the codec, also of an unsupported one; "": there is no track */
    uint8_t payload_type;
    uint32_t hz, channels;
    bool has_srtp_key;
    char parameters[RTSP_PARAMETERS_MAX];
    char control[SOURCE_URL_MAX];
};

struct rtsp_description {
    struct rtsp_format formats[RTSP_KINDS];
    char control[SOURCE_URL_MAX];
};

/* Changes the text. */
void rtsp_description_parse(char *text, struct rtsp_description *ret_description);
/* False: RFC 3551 assigns no audio codec to this payload type. */
bool rtsp_format_of_audio_type(uint8_t payload_type, struct rtsp_format *ret_format);
/* Writes the parameter sets of a video track behind start codes, and returns their length. */
size_t rtsp_format_sets(const struct rtsp_format *f, uint8_t *ret_sets, size_t size);

#endif
