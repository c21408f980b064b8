/* The text of the shared list of channels, divided into blocks, with its gzip form. A block has the
 * channels of one range of the view's order. After a change, only its block is read and compressed
 * again. All others are copied from the list before. Loop thread. */
#ifndef NODES_API_LIST_BLOCKS_H
#define NODES_API_LIST_BLOCKS_H

#include "net/http/gzip.h"
#include "views/name.h"
#include "views/views.h"

#define LIST_BLOCK_BYTES 16384 /* are compressed at once; a block can grow to twice as many */

/* A position between two channels. */
struct list_place {
    char after[NAME_LEN_MAX + 1]; /* "": the start */
    uint64_t n_items;             /* before it */
    size_t at;                    /* in the text */
};

struct list_block {
    struct list_place end; /* the last block ends behind all channels, whatever `after` says */
    size_t gzip_at, gzip_len;
    uint32_t crc32; /* of its text */
    bool has_changed;
};

struct list_blocks {
    struct views *views;
    struct list_block *all;
    size_t n, capacity;
    bool have_all_changed;

    /* While the list is being made */
    struct http_gzip_joint gzip;
    struct list_place cut; /* where the text behind the blocks can be divided; at 0: nowhere */
    bool has_rest_changed; /* that text */
    bool has_changed_behind_cut; /* since the cut was chosen */
};

/* Negative: the channel `a` comes first. "" precedes all. */
int list_blocks_compare(const struct list_blocks *blocks, const char *a, const char *b);
/* Safe on zeroed or closed blocks. */
void list_blocks_close(struct list_blocks *blocks);

/* --- Making a list --- */

/* `gzip_expected` is a guess of the compressed length. */
void list_blocks_begin(struct list_blocks *blocks, struct views *views, size_t gzip_expected);
/* The text has grown up to `place`. Makes a block if there is enough for two. WEIR_ENOMEM. */
int list_blocks_advance(struct list_blocks *blocks, const struct bytes *text,
                        const struct list_place *place);
/* Makes a block of all remaining text, which ends at `place`. WEIR_ENOMEM. */
int list_blocks_flush(struct list_blocks *blocks, const struct bytes *text,
                      const struct list_place *place);
/* Whether block `i` of a finished list can follow `n_items` of a new one as it is. */
bool list_blocks_can_copy(const struct list_blocks *old, size_t i, uint64_t n_items);
/* Appends such a block to flushed text. `old_body` is the result of `old`. WEIR_ENOMEM. */
int list_blocks_copy(struct list_blocks *blocks, struct bytes *text, const struct list_blocks *old,
                     const struct http_body *old_body, size_t i);
/* Gives the body of the flushed text its gzip form. WEIR_ENOMEM. */
int list_blocks_finish(struct list_blocks *blocks, struct http_body *body);

/* --- Changes --- */

void list_blocks_note_change(struct list_blocks *finished, const char *channel);
/* The same for a list that has been made up to the channel `cursor`. */
void list_blocks_note_early_change(struct list_blocks *blocks, const char *cursor,
                                   const char *channel);

#endif
