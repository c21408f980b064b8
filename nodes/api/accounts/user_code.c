#include "nodes/api/accounts/user_code.h"

#include <ctype.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include "views/accounts/accounts.h"

#define LETTERS 8

static const char alphabet[] = "BCDFGHJKLMNPQRSTVWXZ";

static void format(const char letters[LETTERS], char ret_code[USER_CODE_SIZE])
{
    (void)snprintf(ret_code, USER_CODE_SIZE, "%.4s-%.4s", letters, letters + LETTERS / 2);
}

void user_code_of(const char *device_code, char ret_code[USER_CODE_SIZE])
{
    const size_t base = sizeof(alphabet) - 1;
    uint8_t hash[ACCOUNT_HASH_SIZE];
    char letters[LETTERS];
    uint64_t number = 0;
    account_secret_hash(device_code, hash);
    for (size_t i = 0; i < sizeof(number); i++) {
        number = number << 8 | hash[i];
    }
    for (size_t i = 0; i < LETTERS; i++) {
        letters[i] = alphabet[number % base];
        number /= base;
    }
    format(letters, ret_code);
}

/* Japanese keyboards type U+FF01 to U+FF5E in place of ASCII. 0: another byte beyond ASCII. */
static int ascii_at(const uint8_t *at)
{
    if (at[0] == 0xef && (at[1] == 0xbc || at[1] == 0xbd) && at[2] >= 0x80) {
        return ' ' + (at[1] - 0xbc) * 0x40 + (at[2] & 0x3f);
    }
    return at[0] < 0x80 ? at[0] : 0;
}

bool user_code_parse(const char *typed, char ret_code[USER_CODE_SIZE])
{
    char letters[LETTERS];
    size_t n = 0;
    for (const uint8_t *at = (const uint8_t *)typed; *at != '\0'; at++) {
        const int c = toupper(ascii_at(at));
        if (!isalnum(c)) {
            continue;
        }
        if (n == LETTERS || strchr(alphabet, c) == NULL) {
            return false;
        }
        letters[n++] = (char)c;
    }
    if (n != LETTERS) {
        return false;
    }
    format(letters, ret_code);
    return true;
}
