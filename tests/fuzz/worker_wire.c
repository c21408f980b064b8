/* The worker's input: every type of frame, with valid checksums, so that the fuzzer reaches the
 * code after them. */
#include <stdlib.h>
#include <string.h>

#include "base/crc32c.h"
#include "media/pool/loan.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

/* With a loan of four pictures of 2 bytes. */
static void read_lent(struct wire_frame f)
{
    struct pool *pool = pool_new();
    struct loan *loan = loan_new(pool);
    struct wire_part part;
    struct bytes out;
    bytes_init(&out, 1024);
    for (int i = 0; i < 4; i++) {
        (void)loan_lend(loan, &(struct wire_video){i, 0, i % 2 == 0, (const uint8_t *)"ab", 2},
                        &out);
    }
    uint8_t *to = wire_get_part(&f, &part) == 0 ? malloc(wire_part_size(&part)) : NULL;
    if (to != NULL) {
        (void)loan_gather(loan, &part, to);
    }
    if (pool != NULL) {
        const struct pool_view view = pool_view_of(pool);
        (void)wire_resolve_lent(&f, &view);
    }
    free(to);
    bytes_close(&out);
    loan_unref(loan);
    pool_unref(pool);
}

static void read_all(const struct wire_frame *f)
{
    struct wire_start start;
    struct wire_video video;
    struct wire_audio audio;
    struct wire_rendition rendition;
    struct wire_part part;
    struct wire_thumbnail thumbnail;
    struct wire_text text;
    struct wire_chunk chunk;
    struct wire_watch watch;
    struct wire_date date;
    struct wire_grant grant;
    struct wire_load load;
    int64_t due;
    if (f->type == WIRE_PART || f->type == WIRE_LENT) {
        read_lent(*f);
    }
    (void)wire_get_due(f, &due);
    (void)wire_get_date(f, &date);
    (void)wire_get_chunk(f, &chunk);
    (void)wire_get_watch(f, &watch);
    (void)wire_get_grant(f, &grant);
    (void)wire_get_load(f, &load);
    (void)wire_get_start(f, &start);
    (void)wire_get_video(f, &video);
    (void)wire_get_audio(f, &audio);
    (void)wire_get_rendition(f, &rendition);
    (void)wire_get_part(f, &part);
    (void)wire_get_thumbnail(f, &thumbnail);
    (void)wire_get_text(f, &text);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct wire_frame f;
    (void)wire_next(data, size, &f, NULL);
    uint8_t *copy = size >= WIRE_HEADER_SIZE ? malloc(size) : NULL;
    if (copy != NULL) {
        memcpy(copy, data, size);
        store_le32(copy + 4, (uint32_t)(size - WIRE_HEADER_SIZE));
        copy[8] = WIRE_VERSION;
        store_le32(copy, crc32c(0, copy + 4, size - 4));
        if (wire_next(copy, size, &f, NULL) == 1) {
            read_all(&f);
        }
        free(copy);
    }
    return 0;
}
