#include "media/text/encoding.h"

#include <ctype.h>
#include <string.h>

#include "base/text/utf8.h"

#define ESCAPE 0x1b
/* If more than one in so many non-ASCII lines is damaged, the code page is the wrong one. */
#define LINES_PER_DAMAGE 10

bool encoding_name_valid(const char *name)
{
    size_t n = 0;
    while (isalnum((unsigned char)name[n]) || name[n] == '-' || name[n] == '_') {
        n++;
    }
    return n > 0 && n <= ENCODING_NAME_MAX && name[n] == '\0';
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

/* A damaged file is still UTF-8: a code page would garble all its other characters. */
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

/* --- Decoding --- */

static void from_utf8(struct cursor file, struct bytes *out)
{
    bytes_put(out, file.data, file.len);
    for (size_t at = 0; at < out->len;) {
        size_t n = utf8_length((const char *)out->data + at, out->len - at);
        if (n == 0) {
            out->data[at++] = TEXT_DAMAGE;
        }
        at += n;
    }
}

static void from_utf16(struct cursor file, uint16_t (*next)(struct cursor *), struct bytes *out)
{
    while (cursor_left(&file) >= 2) {
        uint32_t code = next(&file);
        if (code < 0xd800 || code > 0xdfff) {
            encoding_put_utf8(out, code);
            continue;
        }
        struct cursor rest = file;
        uint32_t low = next(&rest);
        if (code >= 0xdc00 || low < 0xdc00 || low > 0xdfff) {
            bytes_put_u8(out, TEXT_DAMAGE);
            continue;
        }
        encoding_put_utf8(out, 0x10000 + ((code - 0xd800) << 10) + (low - 0xdc00));
        file = rest;
    }
    if (cursor_left(&file) > 0) {
        bytes_put_u8(out, TEXT_DAMAGE);
    }
}

/* Returns the encoding's name. */
static const char *from_unicode(enum form form, struct cursor file, struct bytes *out)
{
    if (form == FORM_UTF8) {
        from_utf8(file, out);
        return "utf-8";
    }
    from_utf16(file, form == FORM_UTF16_LE ? cursor_le16 : cursor_be16, out);
    return form == FORM_UTF16_LE ? "utf-16le" : "utf-16be";
}

/* Zeros at the end are padding. After an escape of ISO 2022, ASCII stands for other characters. */
static void terminate(struct bytes *text)
{
    while (text->len > 0 && text->data[text->len - 1] == '\0') {
        text->len--;
    }
    for (size_t i = 0; i < text->len; i++) {
        if (text->data[i] == '\0' || text->data[i] == ESCAPE) {
            text->data[i] = TEXT_DAMAGE;
        }
    }
    bytes_put_u8(text, 0);
}

/* In place. Joined files have several byte order marks, and a second
 * conversion for Windows leaves CR CR LF. */
static void unify_lines(char *text)
{
    char *to = text;
    for (const char *at = text; *at != '\0'; at++) {
        if (*at == '\xef' && strncmp(at, "\xef\xbb\xbf", 3) == 0) {
            at += 2;
        } else if (*at != '\r' || (at[1] != '\n' && strncmp(at, "\r\r\n", 3) != 0)) {
            *to++ = (char)(*at == '\r' ? '\n' : *at);
        }
    }
    *to = '\0';
}

/* In the wrong code page, the lines that can be decoded are wrong too. */
static int check_code_page(const char *text, const char *name, struct error *err)
{
    unsigned n_damaged = 0, n_non_ascii = 0, first_damaged = 0;
    for (unsigned line = 1; *text != '\0'; line++) {
        size_t len = strcspn(text, "\n"), ascii_len = 0;
        while (ascii_len < len && isascii((unsigned char)text[ascii_len])) {
            ascii_len++;
        }
        n_non_ascii += ascii_len < len;
        if (memchr(text, TEXT_DAMAGE, len) != NULL && n_damaged++ == 0) {
            first_damaged = line;
        }
        text += len + (text[len] == '\n');
    }
    if (n_damaged <= 1 || n_damaged * LINES_PER_DAMAGE <= n_non_ascii) {
        return 0;
    }
    return error_set(err, WEIR_EINVAL,
                     "line %u: this is no text in %s; save the file as .srt or .vtt in UTF-8",
                     first_damaged, name);
}

int encoding_decode(const struct code_pages *pages, const char *language, struct cursor file,
                    struct bytes *out, const char **ret_encoding, struct error *err)
{
    enum form form = form_of(&file);
    const char *name = form == FORM_CODE_PAGE ? code_pages_decode(pages, language, file, out)
                                              : from_unicode(form, file, out);
    terminate(out);
    if (bytes_error(out) != 0) {
        return error_set(err, WEIR_ENOMEM, "no memory for the text");
    }
    char *text = (char *)out->data;
    unify_lines(text);
    out->len = strlen(text) + 1;
    int rc = form == FORM_CODE_PAGE ? check_code_page(text, name, err) : 0;
    if (rc == 0) {
        *ret_encoding = name;
    }
    return rc;
}
