/* Picks one page of a sorted list from videos that come in any order. A cursor is the place of a
 * page's last video, so it stays valid when that video is deleted, and on any node. Pure. */
#ifndef NODES_EDGE_LIBRARY_RANKING_H
#define NODES_EDGE_LIBRARY_RANKING_H

#include <stdint.h>

#include "nodes/edge/library/words.h"

#define RANKING_PAGE_MAX    100
#define RANKING_CURSOR_SIZE (2 * WORDS_KEY_SIZE + 48)

/* They ascend by the first three members. */
struct ranked {
    int64_t number;
    const char *text; /* borrowed */
    int64_t tie;      /* different for each video */
    const struct library_video *video;
};

struct ranking {
    size_t limit, n;
    struct ranked page[RANKING_PAGE_MAX];
    size_t total; /* on all pages */
    bool has_more;
    bool has_cursor;
    struct ranked after;
    char after_text[WORDS_KEY_SIZE];
};

/* `cursor` may be NULL. False: it is malformed. */
bool ranking_init(struct ranking *ranking, size_t limit, const char *cursor);
void ranking_add(struct ranking *ranking, struct ranked item);
/* False: this is the last page. */
bool ranking_next(const struct ranking *ranking, char ret_cursor[RANKING_CURSOR_SIZE]);

#endif
