/* The final reads: all broadcasts, read from every edge.
 *
 * Publishers stop properly. Then each channel is published once more for a moment, until that
 * succeeds, which resumes or ends every abandoned broadcast. Then every edge is asked for the
 * broadcasts of every channel, the playlists of each, and every segment.
 *
 *   :broadcasts {:edge "n1", :channel 0} -> :broadcasts [["63f5.." duration-ms] ..] newest first
 *   :vod {:edge "n1", :channel 0, :broadcast "63f5..", :rendition "source"}
 *     -> :hash of the playlist, :segments [[msn size crc [session ..] place :discontinuity?] ..];
 *     place: its index in the playlist; size and crc nil: it could not be read; crc :gone: cut;
 *     crc :gap: not recorded; :missing true: there is no such playlist.
 *     The source also has :frames [[msn session first last] ..]; :starts-ms, the position of each
 *     place and of the end; and from the timeline :gaps [[from-ms to-ms length-ms] ..],
 *     :cuts [[from-ms to-ms] ..], and :pending true if it still has pending video */
#ifndef JEPSEN_WORKLOADS_ARCHIVE_H
#define JEPSEN_WORKLOADS_ARCHIVE_H

#include "jepsen/workloads/stage.h"

struct archive;
int archive_new(struct stage *s, struct archive **ret_archive, struct error *err);
void archive_free(struct archive *a); /* NULL is allowed */
void archive_begin(struct archive *a);
void archive_sweep(struct archive *a); /* NULL is allowed */

#endif
