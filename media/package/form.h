/* How the URLs of playlists and segments name what is derived from a stored rendition. Pure. */
#ifndef MEDIA_PACKAGE_FORM_H
#define MEDIA_PACKAGE_FORM_H

#include <stdbool.h>
#include <stdint.h>

/* A suffix of the rendition's name. Playlists for TVs have no low-latency tags. */
enum edge_form {
    EDGE_FORM_STORED,
    EDGE_FORM_IFRAMES,
    EDGE_FORM_TV,         /* the stored segments */
    EDGE_FORM_TV_IFRAMES, /* those of EDGE_FORM_IFRAMES */
    EDGE_FORM_VIDEO,      /* for TVs, like the next */
    EDGE_FORM_AUDIO,
    EDGE_FORMS
};

/* With its dot; "" for EDGE_FORM_STORED. */
const char *edge_form_suffix(enum edge_form form);
/* Removes the suffix from `name`. False: it is unknown. */
bool edge_form_take(char *name, enum edge_form *ret_form);
bool edge_form_is_for_tv(enum edge_form form);
/* The form in the URLs of that playlist's media. */
enum edge_form edge_form_of_media(enum edge_form playlist);

/* Of a segment behind a seam (nodes/edge/hls/seams.h). Ticks have 90 kHz. */
struct edge_move {
    uint64_t back_ticks;
    bool has_previous; /* its audio continues that of this segment: */
    uint64_t previous_msn, previous_back_ticks;
};

static inline bool edge_move_exists(const struct edge_move *move)
{
    return move->back_ticks != 0 || move->has_previous;
}

static inline int64_t edge_move_back_ms(const struct edge_move *move)
{
    return (int64_t)((move->back_ticks + 45) / 90);
}

#define EDGE_MOVE_FOLDER_SIZE 80
/* With its slash; "" if the segment is not moved. */
void edge_move_folder(const struct edge_move *move, char ret_folder[EDGE_MOVE_FOLDER_SIZE]);
/* The folder without its slash. Changes the text. */
bool edge_move_parse(char *folder, struct edge_move *ret_move);

#endif
