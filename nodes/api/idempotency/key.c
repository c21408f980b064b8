#include "nodes/api/idempotency/key.h"

#include <string.h>

bool idempotency_key_parse(const char *header, char ret_key[IDEMPOTENCY_KEY_MAX + 1])
{
    char key[IDEMPOTENCY_KEY_MAX + 1];
    size_t len = 0;
    const bool is_quoted = header[0] == '"';
    const unsigned char end = is_quoted ? '"' : '\0';
    const unsigned char *c = (const unsigned char *)header + (is_quoted ? 1 : 0);
    for (; *c != end; c++) {
        if (is_quoted && *c == '\\') {
            c++;
            if (*c != '"' && *c != '\\') {
                return false;
            }
        }
        if (*c < ' ' || *c > '~' || len == IDEMPOTENCY_KEY_MAX) {
            return false;
        }
        key[len++] = (char)*c;
    }
    if (len == 0 || (is_quoted && c[1] != '\0')) {
        return false;
    }
    key[len] = '\0';
    memcpy(ret_key, key, len + 1);
    return true;
}
