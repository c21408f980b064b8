/* Parses paths below /hls/ and the query of playlist requests. Pure; any thread.
 *
 *   /hls/<channel>/master.m3u8                                the live broadcast
 *   /hls/<channel>/<rendition>.m3u8
 *   /hls/<channel>/<rendition>.ws                             instant mode
 *   /hls/<channel>/thumb.jpg
 *   /hls/<channel>/vod/<broadcast>.m3u8                       any broadcast from its start
 *   /hls/<channel>/vod/<broadcast>/<rendition>.m3u8
 *   /hls/<channel>/vod/<broadcast>/omit-.../<rendition>.m3u8  see omission.h
 *   /hls/<channel>/<broadcast>/thumb.jpg
 *   /hls/<channel>/<broadcast>/<rendition>/init-<n>.mp4
 *   /hls/<channel>/<broadcast>/<rendition>/seg-<msn>.m4s      of captions: .vtt
 *   /hls/<channel>/<broadcast>/<rendition>/part-<msn>.<part>.m4s
 *   /hls/<channel>/<broadcast>/preview-<seconds>.jpg
 *   /hls/<channel>/<broadcast>/poster.jpg                     the thumbnail, but large
 *   /hls/<channel>/<broadcast>/video.mp4                      the export
 *   /hls/<channel>/<broadcast>/clip-<id>/...                  master.m3u8, <rendition>.m3u8,
 *                                                             thumb.jpg, video.mp4
 *   /hls/<channel>/split/...                                  any of these without sound
 *
 * A <rendition> may have the suffix of a form, such as `source.video`. A segment that a playlist
 * has moved is in a further folder:
 *
 *   .../<rendition>/back-<ticks>/seg-<msn>.m4s
 *   .../<rendition>/back-<ticks>-after-<msn>-<ticks>/seg-<msn>.m4s     the first one behind a seam
 *
 * The <rendition> of timed text has its language (rendition.h).
 * <broadcast> is 16 hexadecimal digits in lower case; numbers are decimal without leading zeros, so
 * that an object has one URL. */
#ifndef MEDIA_PACKAGE_PATH_H
#define MEDIA_PACKAGE_PATH_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "media/package/form.h"
#include "media/package/omission.h"

#define EDGE_CHANNEL_MAX       25
#define EDGE_RENDITION_MAX     16
#define EDGE_MSN_MAX           ((1ull << 53) - 1)
#define EDGE_PROFILE_PARAMETER "profile"

enum edge_target {
    EDGE_MASTER,
    EDGE_PLAYLIST,
    EDGE_THUMB,
    EDGE_VOD_MASTER,
    EDGE_VOD_PLAYLIST,
    EDGE_VOD_THUMB,
    EDGE_INIT,
    EDGE_SEGMENT,
    EDGE_PART,
    EDGE_INSTANT,
    EDGE_PREVIEW,
    EDGE_EXPORT,
    EDGE_CLIP_MASTER,
    EDGE_CLIP_PLAYLIST,
    EDGE_CLIP_THUMB,
    EDGE_CLIP_VIDEO,
    EDGE_POSTER,
    EDGE_TARGETS
};

struct edge_path {
    enum edge_target target;
    char channel[EDGE_CHANNEL_MAX + 1];
    char rendition[EDGE_RENDITION_MAX + 1];
    uint64_t broadcast, clip;
    uint64_t msn; /* of a segment or part; number of an init; second of a preview */
    uint32_t part;
    enum edge_form form;
    struct edge_move move;
};

static inline bool edge_target_is_master(enum edge_target target)
{
    return target == EDGE_MASTER || target == EDGE_VOD_MASTER || target == EDGE_CLIP_MASTER;
}

/* False: the path has no such form, and *ret_path is undefined. */
bool edge_path_parse(const char *path, struct edge_path *ret_path);

/* A path may begin with /hls/~TICKET/ instead of /hls/, so that the relative addresses of playlists
 * keep the ticket. Returns its length, and where it begins; 0: there is none. */
size_t edge_path_ticket(const char *path, const char **ret_ticket);

/* Of a path that edge_path_parse accepts. */
bool edge_path_is_split(const char *path);

/* The same. */
void edge_path_omission(const char *path, struct omission *ret_omission);

/* Delivery directives (draft-pantos-hls-rfc8216bis, section 6.2.5). */
struct edge_reload {
    bool has_msn, has_part, skip;
    uint64_t msn;
    uint32_t part;
};
/* Each may be NULL: absent. Returns NULL, or an error text for a 400. */
const char *edge_reload_parse(const char *msn, const char *part, const char *skip,
                              struct edge_reload *ret_reload);

/* `profile` may be NULL. Returns NULL, or an error text for a 400. */
const char *edge_profile_parse(const char *profile, bool *ret_is_tv);

/* A decimal number up to max, all of the text. */
bool edge_number_parse(const char *text, uint64_t max, uint64_t *ret_number);
/* 16 hexadecimal digits in lower case, all of the text. */
bool edge_broadcast_parse(const char *text, uint64_t *ret_broadcast);

#endif
