#include "media/package/box.h"

#include <string.h>

size_t box(struct bytes *b, const char type[4])
{
    size_t at = b->len;
    bytes_put_be32(b, 0);
    bytes_put(b, type, 4);
    return at;
}

size_t full_box(struct bytes *b, const char type[4], uint8_t version, uint32_t flags)
{
    size_t at = box(b, type);
    bytes_put_u8(b, version);
    bytes_put_be24(b, flags);
    return at;
}

void box_end(struct bytes *b, size_t at)
{
    if (bytes_error(b) == 0) {
        store_be32(b->data + at, (uint32_t)(b->len - at));
    }
}

void box_zeros(struct bytes *b, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        bytes_put_u8(b, 0);
    }
}

void box_unity_matrix(struct bytes *b)
{
    static const uint32_t matrix[9] = {0x10000, 0, 0, 0, 0x10000, 0, 0, 0, 0x40000000};
    for (size_t i = 0; i < 9; i++) {
        bytes_put_be32(b, matrix[i]);
    }
}

void box_movie_defaults(struct bytes *b)
{
    bytes_put_be32(b, 0x10000);
    bytes_put_be16(b, 0x100);
    box_zeros(b, 10);
    box_unity_matrix(b);
    box_zeros(b, 24);
    bytes_put_be32(b, 3); /* the next track id */
}

struct box_contents box_skip(struct box_contents in, size_t n)
{
    return in.data != NULL && n <= in.len ? (struct box_contents){in.data + n, in.len - n}
                                          : (struct box_contents){0};
}

uint32_t box_number(struct box_contents in, size_t at)
{
    return in.len >= at + 4 ? load_be32(in.data + at) : 0;
}

struct box_contents box_next(struct box_contents *rest, const char *type)
{
    for (size_t size; (size = box_number(*rest, 0)) >= BOX_HEAD && size <= rest->len;) {
        const uint8_t *at = rest->data;
        *rest = box_skip(*rest, size);
        if (type == NULL || memcmp(at + 4, type, 4) == 0) {
            return (struct box_contents){at + BOX_HEAD, size - BOX_HEAD};
        }
    }
    return (struct box_contents){0};
}

struct box_contents box_find(struct box_contents in, const char *path)
{
    struct box_contents found = box_next(&in, path);
    return path[4] == '/' ? box_find(found, path + 5) : found;
}

void box_copy(struct bytes *b, struct box_contents found)
{
    if (found.data != NULL) {
        bytes_put(b, found.data - BOX_HEAD, found.len + BOX_HEAD);
    }
}
