#include "media/text/encoding.h"

#include <ctype.h>
#include <string.h>

#include "base/text/strbuf.h"
#include "base/text/utf8.h"

#define GROWTH_MAX 4 /* bytes of UTF-8 for one of a code page */

const char *encoding_of_language(const char *tag)
{
    static const struct {
        const char *name, *languages;
    } pages[] = {
        {"windows-1250", " bs cs hr hu pl ro sk sl sq sr-latn "},
        {"windows-1251", " be bg kk ky mk mn ru sr uk "},
        {"windows-1253", " el "},
        {"windows-1254", " az tr "},
        {"windows-1255", " he yi "},
        {"windows-1256", " ar fa ur "},
        {"windows-1257", " et lt lv "},
        {"windows-1258", " vi "},
        {"cp874", " th "},
        {"cp932", " ja "},
        {"cp949", " ko "},
        {"big5", " zh-hant zh-hk zh-tw "},
        {"gbk", " zh "},
    };
    for (size_t n = strlen(tag); n > 0; n--) {
        char word[32];
        if (isalnum((unsigned char)tag[n]) ||
            !str_format(word, sizeof(word), " %.*s ", (int)n, tag)) {
            continue;
        }
        for (size_t i = 0; i < sizeof(pages) / sizeof(pages[0]); i++) {
            if (strstr(pages[i].languages, word) != NULL) {
                return pages[i].name;
            }
        }
    }
    return "windows-1252";
}

bool encoding_name_valid(const char *name)
{
    size_t n = 0;
    while (isalnum((unsigned char)name[n]) || name[n] == '-' || name[n] == '_') {
        n++;
    }
    return n > 0 && n <= ENCODING_NAME_MAX && name[n] == '\0';
}

bool code_page_open(const char *name, struct code_page *ret_page)
{
    *ret_page = (struct code_page){name, iconv_open("UTF-8", name)};
    return (intptr_t)ret_page->decoder != -1;
}

void code_page_close(struct code_page *page)
{
    (void)iconv_close(page->decoder);
}

void encoding_put_utf8(struct bytes *out, uint32_t code)
{
    static const uint8_t leads[] = {0, 0xc0, 0xe0, 0xf0};
    unsigned more = (unsigned)((code >= 0x80) + (code >= 0x800) + (code >= 0x10000));
    bytes_put_u8(out, (uint8_t)(leads[more] | code >> (6 * more)));
    while (more-- > 0) {
        bytes_put_u8(out, (uint8_t)(0x80 | (code >> (6 * more) & 0x3f)));
    }
}

/* --- Detection --- */

enum form { FORM_UTF8, FORM_UTF16_LE, FORM_UTF16_BE, FORM_CODE_PAGE };

static bool begins_with(const struct cursor *file, const char *mark)
{
    return file->len >= strlen(mark) && memcmp(file->data, mark, strlen(mark)) == 0;
}

/* A damaged file must get an error: a code page would garble all its other characters. */
static bool is_mostly_utf8(const struct cursor *file)
{
    size_t valid = 0, invalid = 0;
    for (size_t at = 0; at < file->len;) {
        size_t n = utf8_length((const char *)file->data + at, file->len - at);
        valid += n > 1;
        invalid += n == 0;
        at += n > 0 ? n : 1;
    }
    return valid >= 2 * invalid;
}

/* In UTF-16, each digit of the times has a zero byte on the same side. */
static enum form form_of(const struct cursor *file)
{
    size_t zeros[2] = {0, 0};
    for (size_t i = 0; i < file->len; i++) {
        zeros[i % 2] += file->data[i] == 0;
    }
    if (begins_with(file, "\xff\xfe") || zeros[1] > 2 * zeros[0] + 8) {
        return FORM_UTF16_LE;
    }
    if (begins_with(file, "\xfe\xff") || zeros[0] > 2 * zeros[1] + 8) {
        return FORM_UTF16_BE;
    }
    return begins_with(file, "\xef\xbb\xbf") || is_mostly_utf8(file) ? FORM_UTF8 : FORM_CODE_PAGE;
}

/* --- Decoding. False: `out` ends before an invalid character. --- */

static bool from_utf8(struct cursor file, struct bytes *out)
{
    size_t at = 0;
    for (size_t n = 1; n > 0 && at < file.len; at += n) {
        n = utf8_length((const char *)file.data + at, file.len - at);
    }
    bytes_put(out, file.data, at);
    return at == file.len;
}

static bool from_utf16(struct cursor file, uint16_t (*next)(struct cursor *), struct bytes *out)
{
    while (cursor_left(&file) > 0) {
        uint32_t code = next(&file);
        if (code >= 0xd800 && code <= 0xdfff) {
            uint32_t low = next(&file);
            if (code >= 0xdc00 || low < 0xdc00 || low > 0xdfff) {
                return false;
            }
            code = 0x10000 + ((code - 0xd800) << 10) + (low - 0xdc00);
        }
        if (!cursor_ok(&file)) {
            return false;
        }
        encoding_put_utf8(out, code);
    }
    return true;
}

static bool from_code_page(struct cursor file, iconv_t decoder, struct bytes *out)
{
    size_t room = GROWTH_MAX * file.len;
    char *from = (char *)(uintptr_t)file.data, *to = (char *)bytes_reserve(out, room);
    if (to == NULL) {
        return false;
    }
    (void)iconv(decoder, &from, &file.len, &to, &room);
    (void)iconv(decoder, NULL, NULL, &to, &room); /* it may hold back a letter for its accent */
    out->len = (size_t)((uint8_t *)to - out->data);
    return file.len == 0;
}

/* In place, up to the first NUL. Joined files have several byte order marks, and a second
 * conversion for Windows leaves CR CR LF. Returns the number of the last line. */
static unsigned unify_lines(char *text)
{
    unsigned line = 1;
    char *to = text;
    for (const char *at = text; *at != '\0'; at++) {
        if (*at == '\xef' && strncmp(at, "\xef\xbb\xbf", 3) == 0) {
            at += 2;
        } else if (*at != '\r' || (at[1] != '\n' && strncmp(at, "\r\r\n", 3) != 0)) {
            *to = (char)(*at == '\r' ? '\n' : *at);
            line += *to++ == '\n';
        }
    }
    *to = '\0';
    return line;
}

int encoding_decode(const struct code_page *page, struct cursor file, struct bytes *out,
                    const char **ret_encoding, struct error *err)
{
    const char *const names[] = {"utf-8", "utf-16le", "utf-16be", page->name};
    enum form form = form_of(&file);
    bool is_valid = false;
    if (form == FORM_UTF8) {
        is_valid = from_utf8(file, out);
    } else if (form == FORM_CODE_PAGE) {
        is_valid = from_code_page(file, page->decoder, out);
    } else {
        is_valid = from_utf16(file, form == FORM_UTF16_LE ? cursor_le16 : cursor_be16, out);
    }
    while (out->len > 0 && out->data[out->len - 1] == '\0') {
        out->len--;
    }
    bytes_put_u8(out, 0);
    if (bytes_error(out) != 0) {
        return error_set(err, WEIR_ENOMEM, "no memory for the text");
    }
    char *text = (char *)out->data;
    is_valid = is_valid && strlen(text) + 1 == out->len;
    unsigned line = unify_lines(text);
    if (!is_valid) {
        return error_set(err, WEIR_EINVAL,
                         "line %u: this is no text in %s; save the file as .srt or .vtt in UTF-8",
                         line, names[form]);
    }
    out->len = strlen(text) + 1;
    *ret_encoding = names[form];
    return 0;
}
