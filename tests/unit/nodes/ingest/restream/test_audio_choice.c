/* Restream targets get the chosen audio track as a stream's only one. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "nodes/ingest/restream/audio_choice.h"

static void check(struct audio_choice *c, const char *in, size_t in_len, const char *out,
                  size_t out_len)
{
    struct rtmp_message m = {.type = RTMP_AUDIO, .body = (const uint8_t *)in, .len = in_len};
    assert_int_equal(audio_choice_apply(c, &m), out_len > 0);
    if (out_len > 0) {
        assert_int_equal(m.len, out_len);
        assert_memory_equal(m.body, out, out_len);
    }
}

/* "": it is dropped. */
#define BECOMES(c, in, out) check(c, in, sizeof(in) - 1, out, sizeof(out) - 1)

static void first_track__stands_in_until_the_chosen_one_is_announced(void **state)
{
    (void)state;
    struct audio_choice c;
    audio_choice_init(&c, 1);
    BECOMES(&c, "\xaf\1music", "\xaf\1music");
    BECOMES(&c, "\x95\1mp4a\1voice", "");
    BECOMES(&c, "\x95\0mp4a\2\x11\x90", "");
    BECOMES(&c, "\x95\0mp4a\1\x11\x88", "\xaf\0\x11\x88");
    BECOMES(&c, "\xaf\0\x11\x90", "");
    BECOMES(&c, "\xaf\1music", "");
    BECOMES(&c, "\x91Opusmusic", "");
    BECOMES(&c, "\x95\1mp4a\1voice", "\xaf\1voice");
    audio_choice_close(&c);
}

static void message_with_several_tracks__loses_the_others(void **state)
{
    (void)state;
    struct audio_choice c;
    audio_choice_init(&c, 1);
    BECOMES(&c, "\x95\x10Opus\0\0\0\3one\1\0\0\3two", "\x90Opustwo");
    BECOMES(&c, "\x95\x11Opus\0\0\0\5music\1\0\0\5voice", "\x91Opusvoice");
    BECOMES(&c, "\x95\x11Opus\0\0\0\5music\1\0\0\5vo", "");
    audio_choice_close(&c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(first_track__stands_in_until_the_chosen_one_is_announced),
        cmocka_unit_test(message_with_several_tracks__loses_the_others),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
