/* The further tracks of a multitrack encoder: other qualities and other languages.
 *
 * They get the timeline of track 0. A key frame waits for that of track 0, because a new worker is
 * fed from there. Pure; one thread at a time. */
#ifndef MEDIA_INTAKE_TRACKS_H
#define MEDIA_INTAKE_TRACKS_H

#include "media/intake/fill_budget.h"
#include "media/intake/intake.h"
#include "media/intake/timeline.h"

#define TRACKS_HELD_MAX (8u << 20) /* bytes of one track; then they wait no longer */

struct tracks;

/* The arguments are borrowed. Only events->track is called. WEIR_ENOMEM. */
int tracks_new(const struct timeline *first, const struct intake_events *events,
               struct fill_budget *budget, struct tracks **ret_tracks);
void tracks_free(struct tracks *t); /* may be NULL */
/* Audio may also be of WIRE_LIVE_TRACK. False: the packet is useless, or memory is short. */
bool tracks_packet(struct tracks *t, uint8_t track, bool video, uint32_t timestamp_ms,
                   const struct flv_packet *packet);
/* Track 0 has sent the picture of this time. */
void tracks_release(struct tracks *t, int64_t pts);
/* Fills gaps up to the sound of track 0. One that stays away while track 0 goes on has ended. */
void tracks_fill(struct tracks *t);
/* The timeline of track 0 has moved. `t` may be NULL. */
void tracks_forget_times(struct tracks *t);

#endif
