#include "base/text/cues.h"

#include <assert.h>
#include <ctype.h>
#include <string.h>

#include "base/text/strbuf.h"
#include "base/text/utf8.h"

#define LETTERS         "abcdefghijklmnopqrstuvwxyz"
#define TIMES_SIZE      10
#define BYTE_ORDER_MARK 0xfeff

bool cue_language_valid(const char *tag)
{
    size_t n = strspn(tag, LETTERS);
    if (n < 2 || n > 3 || strlen(tag) > CUE_LANGUAGE_MAX) {
        return false;
    }
    while (tag[n] == '-') {
        size_t subtag = strspn(tag + n + 1, LETTERS "0123456789");
        if (subtag < 2) {
            return false;
        }
        n += 1 + subtag;
    }
    return tag[n] == '\0';
}

bool cue_language_parse(const char *given, char ret_tag[CUE_LANGUAGE_MAX + 1])
{
    if (!str_copy(ret_tag, CUE_LANGUAGE_MAX + 1, given)) {
        return false;
    }
    for (char *c = ret_tag; *c != '\0'; c++) {
        *c = (char)(*c == '_' ? '-' : tolower((unsigned char)*c));
    }
    return cue_language_valid(ret_tag);
}

/* The controls of writing direction stay: Arabic and Hebrew captions need them. */
static bool is_printed(uint32_t code)
{
    return code > ' ' && (code < 0x7f || code > 0x9f) && code != BYTE_ORDER_MARK;
}

bool cue_text_clean(const char *given, char ret_text[CUE_TEXT_MAX + 1])
{
    struct strbuf out = strbuf_over(ret_text, CUE_TEXT_MAX + 1);
    const char *gap = "";
    for (size_t left = strlen(given), n = 0; left > 0; left -= n, given += n) {
        n = utf8_length(given, left);
        if (n == 0) {
            return false;
        }
        uint32_t code = utf8_code_point(given, n);
        if (code == '\n' || code == '\r' || code == 0x2028 || code == 0x2029) {
            gap = "\n";
        } else if ((code == ' ' || code == '\t') && gap[0] == '\0') {
            gap = " ";
        } else if (is_printed(code)) {
            strbuf_put(&out, out.len > 0 ? gap : "");
            strbuf_put_n(&out, given, n);
            gap = "";
        }
    }
    return strbuf_fits(&out);
}

bool cue_text_valid(const char *text)
{
    char clean[CUE_TEXT_MAX + 1];
    return cue_text_clean(text, clean) && strcmp(text, clean) == 0;
}

size_t cue_size(const struct cue *cue)
{
    return TIMES_SIZE + strlen(cue->text) + 1;
}

void cue_put(struct bytes *list, const struct cue *cue)
{
    assert(cue->start_ms < cue->end_ms && cue->end_ms - cue->start_ms <= CUE_DURATION_MS_MAX);
    bytes_put_be64(list, (uint64_t)cue->start_ms);
    bytes_put_be16(list, (uint16_t)(cue->end_ms - cue->start_ms));
    bytes_put(list, cue->text, strlen(cue->text) + 1);
}

bool cue_take(struct cursor *list, struct cue *ret_cue)
{
    if (cursor_left(list) == 0) {
        return false;
    }
    uint64_t start = cursor_be64(list);
    uint16_t duration = cursor_be16(list);
    const char *text = (const char *)list->data + list->pos;
    (void)cursor_take(list, strnlen(text, cursor_left(list)) + 1);
    if (!cursor_ok(list) || start > CUE_START_MS_MAX || duration == 0 ||
        duration > CUE_DURATION_MS_MAX) {
        list->failed = true;
        return false;
    }
    *ret_cue = (struct cue){(int64_t)start, (int64_t)start + duration, text};
    return true;
}

bool cue_list_valid(const uint8_t *list, size_t len)
{
    struct cursor c;
    int64_t previous_ms = 0;
    size_t in_minute = 0;
    cursor_init(&c, list, len);
    for (struct cue cue; cue_take(&c, &cue); previous_ms = cue.start_ms) {
        if (cue.start_ms / CUE_MINUTE_MS != previous_ms / CUE_MINUTE_MS) {
            in_minute = 0;
        }
        in_minute += cue_size(&cue);
        if (cue.start_ms < previous_ms || in_minute > CUE_MINUTE_BYTES_MAX || cue.text[0] == '\0' ||
            !cue_text_valid(cue.text)) {
            return false;
        }
    }
    return cursor_ok(&c) && len <= CUE_FILE_BYTES_MAX;
}
