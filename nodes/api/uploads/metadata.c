#include "nodes/api/uploads/metadata.h"

#include <sodium.h>
#include <string.h>

#include "base/text/utf8.h"

#define CHARACTERS_MAX 140

static bool is_key(const char *at, size_t len, const char *key)
{
    return len == strlen(key) && memcmp(at, key, len) == 0;
}

static void set_title(char *title, const char *text, size_t len)
{
    size_t left = strlen(utf8_printable(title, LIFECYCLE_TITLE_MAX + 1, text, len)), at = 0;
    for (unsigned n = 0; n < CHARACTERS_MAX && at < left; n++) {
        at += utf8_length(title + at, left - at);
    }
    title[at] = '\0';
}

static bool is_short_ascii(const char *header)
{
    size_t n = 0;
    while (header[n] >= ' ' && header[n] <= '~') {
        n++;
    }
    return header[n] == '\0' && n <= UPLOAD_METADATA_MAX;
}

bool upload_metadata_title(const char *header, char ret_title[LIFECYCLE_TITLE_MAX + 1])
{
    char value[UPLOAD_METADATA_MAX];
    ret_title[0] = '\0';
    if (!is_short_ascii(header)) {
        return false;
    }
    for (const char *at = header + strspn(header, ", "); *at != '\0'; at += strspn(at, ", ")) {
        size_t pair_len = strcspn(at, ","), key_len = strcspn(at, ", "), len = 0;
        if (sodium_base642bin((uint8_t *)value, sizeof(value), at + key_len, pair_len - key_len,
                              " ", &len, NULL, sodium_base64_VARIANT_ORIGINAL) != 0) {
            return false;
        }
        if (is_key(at, key_len, "title") && len > 0) {
            set_title(ret_title, value, len);
        } else if (is_key(at, key_len, "filename") && ret_title[0] == '\0') {
            const char *dot = memrchr(value, '.', len);
            set_title(ret_title, value, dot != NULL && dot > value ? (size_t)(dot - value) : len);
        }
        at += pair_len;
    }
    return true;
}
