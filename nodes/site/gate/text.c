#include "nodes/site/gate/text.h"

#include <string.h>
#include <utf8proc.h>

#include "nodes/site/gate/words.h"

/* --- Visible characters --- */

/* True for marks in blocks that apply to letters of every script. */
static bool is_accent(utf8proc_int32_t c)
{
    return (c >= 0x300 && c < 0x370) || (c >= 0x1ab0 && c < 0x1b00) ||
           (c >= 0x1dc0 && c < 0x1e00) || (c >= 0x20d0 && c < 0x2100) ||
           (c >= 0xfe20 && c < 0xfe30);
}

/* Lengths of the runs that end at the current character; `visible`: any character so far was. */
struct runs {
    unsigned marks, accents, hidden, blank;
    bool visible;
};

static void check_one(struct runs *r, utf8proc_int32_t c)
{
    const utf8proc_property_t *p = utf8proc_get_property(c);
    utf8proc_category_t category = (utf8proc_category_t)p->category;
    if (words_is_blank(c)) {
        r->blank += c != ' ';
        r->hidden = r->marks = r->accents = 0;
    } else if (p->ignorable || (c >= 0xfff9 && c <= 0xfffb)) {
        r->hidden++; /* it does not end a run of marks */
    } else if (category == UTF8PROC_CATEGORY_MN || category == UTF8PROC_CATEGORY_ME) {
        r->marks++;
        r->accents += is_accent(c);
        r->hidden = r->blank = 0;
        r->visible = true;
    } else {
        *r = (struct runs){.visible = true};
    }
}

const char *text_fault(const char *text)
{
    struct runs r = {0};
    if (!chat_text_valid(text)) {
        return "text must be 1 to 500 characters without control characters";
    }
    const uint8_t *at = (const uint8_t *)text;
    for (utf8proc_int32_t c; *at != '\0';) {
        if (*at > ' ' && *at < 0x7f) {
            r = (struct runs){.visible = true};
            at++;
            continue;
        }
        at += utf8proc_iterate(at, -1, &c); /* valid: checked above */
        check_one(&r, c);
        if (r.marks > TEXT_MARKS_MAX || r.accents > TEXT_ACCENTS_MAX) {
            return "too many accents on one letter";
        }
        if (r.hidden > TEXT_HIDDEN_MAX || r.blank > TEXT_BLANK_MAX) {
            return "too many invisible characters in a row";
        }
    }
    return r.visible ? NULL : "the text has no visible character";
}

/* --- JSON --- */

/* The 16-bit unit of a \u escape at s; -1: there is none. */
static int32_t escaped_unit(const char *s, size_t n)
{
    int32_t unit = 0;
    if (n < 6 || s[0] != '\\' || s[1] != 'u') {
        return -1;
    }
    for (size_t i = 2; i < 6; i++) {
        char c = (char)(s[i] | 0x20);
        if (!((c >= '0' && c <= '9') || (c >= 'a' && c <= 'f'))) {
            return -1;
        }
        unit = unit << 4 | (c <= '9' ? c - '0' : c - 'a' + 10);
    }
    return unit;
}

/* Length of the escape at s; *ret_bad: it encodes no character. */
static size_t escape_len(const char *s, size_t n, bool *ret_bad)
{
    int32_t unit = escaped_unit(s, n);
    *ret_bad = unit == 0 || (unit >= 0xd800 && unit < 0xe000);
    if (unit >= 0xd800 && unit < 0xdc00) {
        int32_t low = escaped_unit(s + 6, n - 6);
        if (low >= 0xdc00 && low < 0xe000) {
            *ret_bad = false;
            return 12;
        }
    }
    return unit >= 0 ? 6 : n > 1 && (s[1] == '\\' || s[1] == '"') ? 2 : 1;
}

bool text_repair_json(char *json, size_t n)
{
    bool repaired = false;
    for (size_t i = 0; i < n;) {
        bool bad = false;
        utf8proc_int32_t c;
        size_t left = n - i;
        if (json[i] == '\\') {
            size_t len = escape_len(json + i, left, &bad);
            if (bad) {
                memcpy(json + i + 2, "fffd", 4);
            }
            i += len;
        } else {
            utf8proc_ssize_t len =
                utf8proc_iterate((const uint8_t *)json + i, (utf8proc_ssize_t)left, &c);
            bad = len <= 0;
            if (bad) {
                json[i] = '?';
            }
            i += bad ? 1 : (size_t)len;
        }
        repaired |= bad;
    }
    return repaired;
}
