/* Any bytes as a frame of Kafka's protocol, without its size: once as a request, and once as a key
 * and a version followed by the response. What decodes must stay within the memory bound, and must
 * encode to a frame that a second round does not change. */
#include <assert.h>
#include <string.h>

#include "proto/kafka/codec.h"

#define KEY_AND_VERSION 4
#define SIZE_FIELD      4
#define ARENA_SLACK     4096 /* the message's own struct, and the smallest blocks */

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

/* Decodes `data` and encodes it into `out`. A request has its own header. */
static bool recode(const struct kafka_header *response_to, const uint8_t *data, size_t size,
                   struct bytes *out)
{
    struct kafka_arena arena;
    struct kafka_header header;
    struct cursor in;
    struct error err;
    void *message = NULL;
    kafka_arena_init(&arena, SIZE_MAX);
    cursor_init(&in, data, size);
    if (response_to != NULL) {
        if (kafka_decode_response(response_to, &in, &arena, &message, &err) == 0) {
            assert(kafka_encode_response(response_to, message, out, &err) == 0);
        }
    } else if (kafka_decode_header(&in, &arena, &header, &err) == 0 &&
               kafka_decode_request(&header, &in, KAFKA_NO_LIMITS, &arena, &message, &err) == 0) {
        assert(kafka_encode_request(&header, message, out, &err) == 0);
    }
    /* The arena's blocks double. */
    assert(arena.size <= 2 * (size_t)KAFKA_DECODE_FACTOR * size + ARENA_SLACK);
    kafka_arena_close(&arena);
    return message != NULL;
}

static void check(const struct kafka_header *response_to, const uint8_t *data, size_t size)
{
    struct bytes first, second;
    bytes_init(&first, SIZE_MAX / 2);
    bytes_init(&second, SIZE_MAX / 2);
    if (recode(response_to, data, size, &first)) {
        assert(recode(response_to, first.data + SIZE_FIELD, first.len - SIZE_FIELD, &second));
        assert(first.len == second.len && memcmp(first.data, second.data, first.len) == 0);
    }
    bytes_close(&first);
    bytes_close(&second);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    check(NULL, data, size);
    if (size >= KEY_AND_VERSION + sizeof(int32_t)) {
        struct kafka_header header = {
            .api_key = (int16_t)load_be16(data),
            .api_version = (int16_t)load_be16(data + 2),
            .correlation_id = (int32_t)load_be32(data + KEY_AND_VERSION),
        };
        check(&header, data + KEY_AND_VERSION, size - KEY_AND_VERSION);
    }
    return 0;
}
