/* Log-ins that need a computation. All users have the password in the variable `password`. */
#include <string.h>

#include "net/totp.h"
#include "proto/scram.h"
#include "speak/protocol.h"
#include "wrap.h"

#define PASSWORD "correct horse 7"

/* A script can't compute the code of a second factor. */
WRAP(uint32_t, totp_code, (const uint8_t *secret, size_t n, int64_t step))
{
    (void)__real_totp_code(secret, n, step);
    return 123456;
}

void login_set_variables(void)
{
    struct scram_keys keys = {.iterations = SCRAM_ITERATIONS_MIN, .salt_len = SCRAM_SALT_SIZE};
    size_t size = scram_key_size(SCRAM_SHA256);
    scram_keys_from_password(SCRAM_SHA256, PASSWORD, &keys);
    variable_set("password", json_string(PASSWORD));
    variable_set("scram_keys",
                 json_pack("[{s:i, s:i, s:o, s:o, s:o}]", "hash", SCRAM_SHA256, "iterations",
                           (int)keys.iterations, "salt", value_of_bytes(keys.salt, keys.salt_len),
                           "stored_key", value_of_bytes(keys.stored_key, size), "server_key",
                           value_of_bytes(keys.server_key, size)));
}

void login_by_scram(struct client *c, const char *user,
                    json_t *(*ask)(struct client *c, json_t *text))
{
    static struct scram_cache cache;
    const uint8_t random[SCRAM_RANDOM_SIZE] = {0};
    struct scram scram;
    struct scram_message final, expected;
    if (strlen(user) >= SCRAM_USER_SIZE) {
        return;
    }
    scram_client_begin(&scram, SCRAM_SHA256, user, random);
    json_t *first = ask(c, value_of_bytes(scram.client_first.text, scram.client_first.len));
    if (json_is_string(first) &&
        scram_client_prove(&scram, PASSWORD, &cache, json_string_value(first),
                           json_string_length(first), &final, &expected) == 0) {
        json_decref(ask(c, value_of_bytes(final.text, final.len)));
    }
    json_decref(first);
}
