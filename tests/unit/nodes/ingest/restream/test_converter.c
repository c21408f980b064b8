/* The conversion of Opus for restream targets, with a fake clock and a fake process. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "../../fake_process.h"
#include "nodes/ingest/restream/converter.h"
#include "virtual_env.h"

static void put_audio(struct converter *c, const uint8_t *body, size_t len)
{
    converter_put(c, &(struct rtmp_message){.type = RTMP_AUDIO, .body = body, .len = len});
}

static void changing_codecs__start_one_process_per_second(void **state)
{
    (void)state;
    static const uint8_t opus[] = {0x91, 'O', 'p', 'u', 's', 0xfc, 0xff, 0xfe};
    static const uint8_t aac[] = {0xaf, 1, 0x21};
    static const struct recent recent;
    static struct virtual_env env;
    virtual_env_init(&env);
    struct converter c = {.env = &env.base, .channel = "alice", .recent = &recent};
    for (unsigned second = 1; second <= 2; second++) {
        for (unsigned i = 0; i < 100; i++) {
            put_audio(&c, opus, sizeof(opus));
            put_audio(&c, aac, sizeof(aac));
        }
        assert_int_equal(process.n_started, second);
        virtual_env_run(&env, 1000000);
    }
    assert_int_equal(process.n_freed, process.n_started);
    virtual_env_close(&env);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(changing_codecs__start_one_process_per_second),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
