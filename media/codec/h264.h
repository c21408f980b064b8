/* Converts H.264 access units from encoders to the form of MP4: NAL units, each behind its length
 * in 4 bytes (ISO/IEC 14496-15, section 5.3.2).
 *
 * Repaired: start codes instead of lengths (ISO/IEC 14496-10, annex B), also inside a unit with a
 * length; empty units; a truncated last unit (dropped); access unit delimiters (dropped: MP4 needs
 * none). The parameter sets of a configuration may follow start codes, or be missing. Pure. */
#ifndef MEDIA_CODEC_H264_H
#define MEDIA_CODEC_H264_H

#include <stdbool.h>

#include "base/bytes.h"

/* Content of an access unit. The parameter sets are borrowed from the input, NULL: none. */
struct h264_unit {
    bool picture, idr;
    bool recovery; /* a message begins with a recovery point */
    bool damaged;  /* some bytes were not a NAL unit */
    const uint8_t *sps, *pps;
    size_t sps_len, pps_len;
};

/* Appends the NAL units of `data` to `out`; `length_size` (1 to 4) is that of the stream's
 * configuration. Errors: see bytes_error(out). */
void h264_put_unit(struct bytes *out, const uint8_t *data, size_t len, unsigned length_size,
                   struct h264_unit *ret_unit);
/* The same without a copy, for lengths of 4 bytes. True: h264_put_unit would append exactly the
 * bytes from *ret_from on. */
bool h264_find_unit(const uint8_t *data, size_t len, size_t *ret_from, struct h264_unit *ret_unit);
/* Appends an AVCDecoderConfigurationRecord with these two parameter sets of 4 to 65535 bytes; else
 * nothing, and returns false. */
bool h264_put_config(struct bytes *out, const struct h264_unit *unit);

#endif
