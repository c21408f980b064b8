/* Encodes and decodes the frames of Kafka's protocol. No I/O; any thread.
 *
 *   request   size:i32 key:i16 version:i16 correlation_id:i32 client_id:string [tags] body
 *   response  size:i32 correlation_id:i32 [tags] body
 *
 * Flexible versions have the tags, except in the response to ApiVersions. The encoders write the
 * size. The decoders begin behind it.
 *
 * Decoded strings and arrays are in the arena. Every struct kafka_bytes points into the frame.
 * Decoding n bytes allocates at most KAFKA_DECODE_FACTOR * n bytes, besides the message's own
 * struct. As in Kafka, unknown tags and bytes behind the body are ignored.
 *
 * Errors: WEIR_EPROTO for a malformed frame, which includes a STRING with a NUL. WEIR_EVERSION for
 * a key or version that the table lacks. WEIR_ETOOBIG if the arena or the output is full, or if a
 * string is too long to send. */
#ifndef PROTO_KAFKA_CODEC_H
#define PROTO_KAFKA_CODEC_H

#include "base/bytes.h"
#include "base/error.h"
#include "proto/kafka/errors.h"
#include "proto/kafka/schema.h"

#define KAFKA_DECODE_FACTOR   20
#define KAFKA_HEADER_TAGS_MAX 64
#define KAFKA_STRING_MAX      INT16_MAX

/* Of a request. It also determines the form of the response. */
struct kafka_header {
    int16_t api_key, api_version;
    int32_t correlation_id;
    const char *client_id; /* may be NULL */
};

/* The header's API. NULL if the table lacks the key or the version. */
const struct kafka_api *kafka_header_api(const struct kafka_header *header, struct error *err);

/* Leaves `in` at the body. With WEIR_EVERSION it still sets the header's three numbers, because
 * ApiVersions must be answered in any version. */
int kafka_decode_header(struct cursor *in, struct kafka_arena *arena,
                        struct kafka_header *ret_header, struct error *err);
/* What a request may have in all its lists together. */
struct kafka_limits {
    size_t entries;      /* elements of arrays, and tagged fields */
    size_t text_bytes;   /* of all STRINGs */
    size_t list_entries; /* of any one array; 0: no limit of its own */
};
#define KAFKA_NO_LIMITS ((struct kafka_limits){.entries = SIZE_MAX, .text_bytes = SIZE_MAX})

/* The body behind that header, as a struct kafka_<api>_request in the arena. WEIR_ERANGE: it
 * exceeds the limits. A list is refused by its count, before it is read. */
int kafka_decode_request(const struct kafka_header *header, struct cursor *in,
                         struct kafka_limits limits, struct kafka_arena *arena, void **ret_request,
                         struct error *err);
/* The response to the request with this header. Its correlation id must be the header's. */
int kafka_decode_response(const struct kafka_header *header, struct cursor *in,
                          struct kafka_arena *arena, void **ret_response, struct error *err);

/* These append one whole frame. Fields that the version lacks are left out. */
int kafka_encode_request(const struct kafka_header *header, const void *request, struct bytes *out,
                         struct error *err);
int kafka_encode_response(const struct kafka_header *header, const void *response,
                          struct bytes *out, struct error *err);

/* The fewest bytes that a value of this type takes in a frame. */
size_t kafka_wire_size_min(const struct kafka_type *type, int version, bool is_flexible);

#endif
