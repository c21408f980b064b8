/* The messages of a page on a stage. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "base/error.h"
#include "nodes/services/stage/messages.h"

#define PASSWORD "0123456789abcdefghij+/"
#define DESCRIPTION(ufrag, password)                                                               \
    "{'type':'description','pair':'a','sdp':'v=0','ufrag':'" ufrag "','password':'" password "'}"

/* The text has apostrophes in place of quotes. */
static int read_text(const char *text, struct stage_message *ret_message)
{
    uint8_t json[256];
    const size_t len = strlen(text);
    assert_true(len <= sizeof(json));
    for (size_t i = 0; i < len; i++) {
        json[i] = (uint8_t)(text[i] == '\'' ? '"' : text[i]);
    }
    return stage_message_read(json, len, ret_message);
}

static void hello__has_a_role_and_its_secret(void **state)
{
    static const struct {
        const char *text, *secret;
        enum stage_role role;
        uint32_t seat;
    } cases[] = {
        {"{'type':'hello','as':'host'}", "", STAGE_AS_HOST, 0},
        {"{'type':'hello','as':'host','token':null}", "", STAGE_AS_HOST, 0},
        {"{'type':'hello','as':'host','token':'t','newer':1}", "t", STAGE_AS_HOST, 0},
        {"{'type':'hello','as':'speaker','key':'k','seat':2}", "k", STAGE_AS_SPEAKER, 0},
        {"{'type':'hello','as':'source','key':'k','seat':3}", "k", STAGE_AS_SOURCE, 3},
    };
    (void)state;
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct stage_message m = {0};
        assert_int_equal(read_text(cases[i].text, &m), 0);
        assert_int_equal(m.type, STAGE_MESSAGE_HELLO);
        assert_int_equal(m.role, cases[i].role);
        assert_int_equal(m.seat, cases[i].seat);
        assert_string_equal(m.secret, cases[i].secret);
        stage_message_close(&m);
    }
}

static void status_and_description__have_their_members(void **state)
{
    struct stage_message m = {0};
    (void)state;
    assert_int_equal(
        read_text("{'type':'status','camera':true,'microphone':false,'mixes':true}", &m), 0);
    assert_true(m.status.has_camera && !m.status.has_microphone && m.status.mixes);
    stage_message_close(&m);
    assert_int_equal(read_text(DESCRIPTION("abcd", PASSWORD), &m), 0);
    assert_string_equal(m.pair, "a");
    assert_string_equal(m.sdp, "v=0");
    assert_string_equal(m.ufrag, "abcd");
    assert_string_equal(m.password, PASSWORD);
    stage_message_close(&m);
}

static void malformed_messages__are_refused(void **state)
{
    static const char *const texts[] = {
        "",
        "[]",
        "{}",
        "{'type':'pong'}",
        "{'type':'ping','type':'ping'}",
        "{'type':'hello'}",
        "{'type':'hello','as':'host','token':1}",
        "{'type':'hello','as':'speaker'}",
        "{'type':'hello','as':'speaker','key':'a\\u0000b'}",
        "{'type':'hello','as':'source','seat':1}",
        "{'type':'hello','as':'source','key':'k','seat':0}",
        "{'type':'hello','as':'source','key':'k','seat':4}",
        "{'type':'hello','as':'source','key':'k','seat':4294967297}",
        "{'type':'status','camera':true,'microphone':1,'mixes':true}",
        "{'type':'restart','pair':1}",
        DESCRIPTION("abc", PASSWORD),
        DESCRIPTION("ab:cd", PASSWORD),
        DESCRIPTION("abcd", "short"),
        DESCRIPTION("abcd", PASSWORD PASSWORD PASSWORD),
    };
    (void)state;
    for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++) {
        struct stage_message m = {0};
        assert_int_equal(read_text(texts[i], &m), WEIR_EPROTO);
        assert_null(m.json);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(hello__has_a_role_and_its_secret),
        cmocka_unit_test(status_and_description__have_their_members),
        cmocka_unit_test(malformed_messages__are_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
