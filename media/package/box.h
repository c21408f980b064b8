/* Writes and reads the boxes of MP4 files (ISO/IEC 14496-12). Pure. */
#ifndef MEDIA_PACKAGE_BOX_H
#define MEDIA_PACKAGE_BOX_H

#include "base/bytes.h"

/* tfhd: the base of data offsets is the moof, sample flags have a default. trun: the fields of a
 * sample. */
#define TFHD_DEFAULT_BASE_IS_MOOF 0x020000u
#define TRUN_DATA_OFFSET          0x000001u
#define TRUN_DURATION             0x000100u
#define TRUN_SIZE                 0x000200u
#define TRUN_FLAGS                0x000400u
#define TRUN_COMPOSITION          0x000800u
#define SAMPLE_SYNC               0x02000000u /* depends on no other */
#define SAMPLE_NOT_SYNC           0x01010000u

/* Starts a box and returns its start; box_end fills in the size. */
size_t box(struct bytes *b, const char type[4]);
size_t full_box(struct bytes *b, const char type[4], uint8_t version, uint32_t flags);
void box_end(struct bytes *b, size_t at);
void box_zeros(struct bytes *b, size_t n);
void box_unity_matrix(struct bytes *b);
/* The fields of mvhd behind the duration. */
void box_movie_defaults(struct bytes *b);

#define BOX_HEAD 8
/* The contents of a box, or several boxes. data NULL: none. */
struct box_contents {
    const uint8_t *data;
    size_t len;
};
/* The next box of that type, which may be NULL for any; advances `*rest`. */
struct box_contents box_next(struct box_contents *rest, const char *type);
/* The first box at a path such as "mdia/mdhd". */
struct box_contents box_find(struct box_contents in, const char *path);
struct box_contents box_skip(struct box_contents in, size_t n);
/* 0 behind the end. */
uint32_t box_number(struct box_contents in, size_t at);
/* Appends a box that was found, with its head. */
void box_copy(struct bytes *b, struct box_contents found);

#endif
