/* Encodes one more rendition from the segments of a recording's source, in `weir convert:NAME`.
 *
 * The process sends a READ (wire.h) for each input. The node replies with frames of
 * media/worker_wire.h:
 *
 *   RENDITION   an init segment, the target duration and the source's traits; also after a
 *               discontinuity, cut or gap
 *   PART ...    the number, the times and the bytes of a segment, in pieces up to the `last` one
 *   END
 *
 * The output has the same types, with one PART for each segment. LOSSES, without amounts, precedes
 * the first segment that lacks frames. REFUSAL replaces the rest if too many can't be decoded. */
#ifndef MEDIA_INPUT_FILE_REENCODE_H
#define MEDIA_INPUT_FILE_REENCODE_H

#include "media/worker_wire.h"

#define REENCODE_SEGMENT_MAX (512U << 20)

struct reencode;
/* `name` is that of an encoded rendition, "audio" or "track0". The output goes to `fd`. */
int reencode_new(const char *name, int fd, struct reencode **ret_reencode);
void reencode_free(struct reencode *r);
/* Returns 1 after END or a refusal, else 0 or an error. */
int reencode_take(struct reencode *r, const struct wire_frame *f);

#endif
