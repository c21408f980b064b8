/* Maps HDR pictures (PQ or HLG, BT.2020) to SDR (BT.709). Shadows are unchanged, and brighter
 * colours are compressed and keep their hue. Diffuse white, 203 nits, gets about 77 % of the
 * signal, which leaves the rest for highlights. Pure; any thread. */
#ifndef MEDIA_WORKER_TONE_H
#define MEDIA_WORKER_TONE_H

#include <libavutil/frame.h>
#include <stdbool.h>

bool tone_is_hdr(const AVFrame *picture);
/* Both have the same even size and limited range. `from` is YUV420P10, `to` YUV420P or NV12. */
void tone_map(const AVFrame *from, enum AVColorTransferCharacteristic transfer, AVFrame *to);

#endif
