/* Replies of other nodes. The first line names a call; the rest is an older node's response, and a
 * text for the reader of large JSON. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "nodes/runtime/calls/table.h"
#include "nodes/runtime/json/reader.h"
#include "nodes/runtime/legacy/routes.h"
#include "proto/messages.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void translate(const struct legacy_route *route, const struct http_body *body)
{
    struct bytes packed = {.max = 1U << 24};
    struct bytes again = {.max = 1U << 24};
    ProtobufCMessage *reply = NULL;
    if (legacy_read_reply(route, 200, body, &packed) == 0) {
        reply = protobuf_c_message_unpack(call_type_named(route->call)->reply, NULL, packed.len,
                                          packed.data);
    }
    if (reply != NULL) {
        (void)legacy_write_reply(route, reply, &again);
    }
    message_free(reply);
    bytes_close(&packed);
    bytes_close(&again);
}

static void read_in_pieces(const char *text, const json_t *expected)
{
    json_t *object = json_object();
    struct json_reader reader = json_reader_of(text, strlen(text), object);
    int rc = 1;
    while (rc > 0) {
        rc = json_reader_step(&reader);
    }
    assert(expected == NULL || (rc == 0 && json_equal(object, expected)));
    json_decref(object);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const uint8_t *newline = size > 0 ? memchr(data, '\n', size) : NULL;
    if (newline == NULL) {
        return 0;
    }
    size_t name_len = (size_t)(newline - data);
    char *name = strndup((const char *)data, name_len);
    char *text = strndup((const char *)newline + 1, size - name_len - 1);
    struct http_body *body = http_body_copy(newline + 1, size - name_len - 1);
    if (legacy_route_of(name) != NULL) {
        translate(legacy_route_of(name), body);
    }
    read_in_pieces(text, NULL);
    json_t *whole = json_loads(text, 0, NULL);
    if (json_is_object(whole)) {
        char *compact = json_dumps(whole, JSON_COMPACT);
        read_in_pieces(compact, whole);
        free(compact);
    }
    json_decref(whole);
    http_body_unref(body);
    free(text);
    free(name);
    return 0;
}
