/* Older versions of OBS, such as 29, send their VOD track in data messages, not in Enhanced RTMP:
 *
 *   "additionalMedia", {id: "stream0", media: an AMF3 byte array with an FLV audio tag of AAC}
 *
 * Pure. */
#ifndef MEDIA_RTMP_VOD_TRACK_H
#define MEDIA_RTMP_VOD_TRACK_H

#include "base/bytes.h"

#define VOD_TRACK_MESSAGE "additionalMedia"
#define VOD_TRACK         1 /* counted from 0 */

/* Reads the object behind the message's name, and adds a multitrack audio tag for VOD_TRACK to
 * `out`. False: it has no such audio, or `out` has no room. */
bool vod_track_convert(struct cursor *object, struct bytes *out);

#endif
