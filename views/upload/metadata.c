#include "views/upload/metadata.h"

#include <sodium.h>
#include <stdio.h>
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

static void set_filename(struct upload_metadata *m, const char *text, size_t len)
{
    const char *dot = memrchr(text, '.', len);
    (void)utf8_printable(m->filename, sizeof(m->filename), text, len);
    if (m->title[0] == '\0') {
        set_title(m->title, text, dot != NULL && dot > text ? (size_t)(dot - text) : len);
    }
}

static bool is_short_ascii(const char *header)
{
    size_t n = 0;
    while (header[n] >= ' ' && header[n] <= '~') {
        n++;
    }
    return header[n] == '\0' && n <= UPLOAD_METADATA_MAX;
}

bool upload_metadata_parse(const char *header, struct upload_metadata *ret)
{
    char value[UPLOAD_METADATA_MAX];
    *ret = (struct upload_metadata){0};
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
            set_title(ret->title, value, len);
            ret->has_title = true;
        } else if (is_key(at, key_len, "filename")) {
            set_filename(ret, value, len);
        } else if (is_key(at, key_len, "title_tag")) {
            ret->asks_for_tag = true;
        }
        at += pair_len;
    }
    return true;
}

bool upload_metadata_prefers_tag(const struct upload_metadata *metadata)
{
    return !metadata->has_title && (metadata->asks_for_tag || metadata->filename[0] == '\0');
}

void upload_title_of_track(const char *title, unsigned track,
                           char ret_title[LIFECYCLE_TITLE_MAX + 1])
{
    char text[LIFECYCLE_TITLE_MAX + 16];
    (void)snprintf(text, sizeof(text), "%s%s(%u)", title, title[0] != '\0' ? " " : "", track);
    set_title(ret_title, text, strlen(text));
}
