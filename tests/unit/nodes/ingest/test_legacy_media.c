/* The calls about encoders and recordings, as nodes of 0.3 send them. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "nodes/runtime/calls/table.h"
#include "nodes/runtime/legacy/routes.h"
#include "proto/calls/media.pb-c.h"
#include "proto/messages.h"

static void assert_text(struct bytes *b, const char *text)
{
    bytes_put(b, "", 1);
    assert_string_equal((const char *)b->data, text);
    bytes_close(b);
}

static void assert_target(const ProtobufCMessage *request, const char *target)
{
    struct legacy_request out;
    bytes_init(&out.target, 1024);
    bytes_init(&out.body, 1024);
    legacy_write_request(legacy_route_of(call_type_of(request->descriptor)->name), request, &out);
    assert_text(&out.target, target);
    assert_text(&out.body, "");
}

static void requests__have_the_old_queries(void **state)
{
    Weir__ChannelStateRequest poll = WEIR__CHANNEL_STATE_REQUEST__INIT;
    Weir__StandbyRequest standby = WEIR__STANDBY_REQUEST__INIT;
    const Weir__RecordingSizesRequest sizes = WEIR__RECORDING_SIZES_REQUEST__INIT;
    (void)state;
    poll.name = standby.channel = message_text("alice");
    assert_target(&poll.base, "/internal/ingest/channel?name=alice&from=0&wait_ms=0");
    poll.known_case = WEIR__CHANNEL_STATE_REQUEST__KNOWN_EPOCH;
    assert_target(&poll.base, "/internal/ingest/channel?name=alice&from=0&wait_ms=0&epoch=0");
    standby.rank = message_text("backup");
    assert_target(&standby.base, "/internal/standby?channel=alice&rank=backup");
    assert_target(&sizes.base, "/internal/retention?partition=0");
}

static void assert_round_trip(const char *call, int status, const char *text)
{
    struct http_body *body = http_body_copy(text, strlen(text));
    struct bytes b;
    bytes_init(&b, 1024);
    assert_int_equal(legacy_read_reply(legacy_route_of(call), status, body, &b), 0);
    ProtobufCMessage *reply =
        protobuf_c_message_unpack(call_type_named(call)->reply, NULL, b.len, b.data);
    bytes_reset(&b);
    assert_int_equal(legacy_write_reply(legacy_route_of(call), reply, &b), status);
    assert_text(&b, text);
    message_free(reply);
    http_body_unref(body);
}

static void replies__keep_their_old_forms(void **state)
{
    (void)state;
    assert_round_trip("standby", 200, "");
    assert_round_trip("standby", 410, "");
    assert_round_trip("worker_load", 200, "{\"load\":0}");
    assert_round_trip("channel_state", 200, "\xff bytes");
    assert_round_trip("recording_sizes", 200, "[]");
    assert_round_trip("recording_sizes", 200,
                      "[[\"alice\",\"f000000000000abc\",9223372036854775807,5000000000,0],"
                      "[\"bob\",\"0000000000000001\",2,3,4]]");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(requests__have_the_old_queries),
        cmocka_unit_test(replies__keep_their_old_forms),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
