/* Reads the playlists of HLS (RFC 8216). Parts of segments are ignored. Pure. */
#ifndef MEDIA_INPUT_PULL_HLS_PLAYLIST_H
#define MEDIA_INPUT_PULL_HLS_PLAYLIST_H

#include <stddef.h>

#include "media/source/address.h"

#define HLS_KEPT_SEGMENTS 64 /* the newest ones */

struct hls_range {
    uint64_t first, len; /* len 0: the whole file */
};

struct hls_entry {
    const char *uri;
    struct hls_range range;
    const char *map, *key; /* the attributes of those tags; "": none */
    bool is_gap, is_discontinuous;
};

/* Its texts are in the parsed one. */
struct hls_playlist {
    /* Of a master playlist: the best variant that can be played, and its sound if that is apart. */
    const char *variant; /* NULL: it is a media playlist */
    char sound[SOURCE_URL_MAX];

    uint32_t target_ms;
    bool has_ended;
    uint64_t first, end; /* sequence numbers of the kept segments */
    struct hls_entry entries[HLS_KEPT_SEGMENTS];
};

/* Changes the text. False: it is no playlist. */
bool hls_playlist_parse(char *text, struct hls_playlist *ret_playlist);
const struct hls_entry *hls_playlist_entry(const struct hls_playlist *p, uint64_t sequence);
/* "LENGTH@FIRST", or "LENGTH" for the bytes from `next` on. */
struct hls_range hls_range_parse(const char *text, uint64_t next);
/* `ret_url` may be `base`. False: it is malformed or too long. */
bool hls_url_resolve(const char *base, const char *uri, char ret_url[SOURCE_URL_MAX]);

#endif
