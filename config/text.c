#include "config/text.h"
#include "config/newer_options.h"

#include <iconv.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define CONFIG_FILE_MAX (1024 * 1024)

#define SPACES       " \t\r"
#define DIGITS       "0123456789"
#define FRACTION_MAX 6 /* digits */

/* --- Files --- */

/* Name of the UTF-16 encoding if the text has it, else NULL. Without a byte-order mark, every other
 * byte of Latin text is zero. */
static const char *utf16_of(const char *data, size_t n)
{
    bool even = n >= 4 && n % 2 == 0;
    return n >= 2 && memcmp(data, "\xff\xfe", 2) == 0   ? "UTF-16LE"
           : n >= 2 && memcmp(data, "\xfe\xff", 2) == 0 ? "UTF-16BE"
           : even && data[1] == '\0' && data[3] == '\0' ? "UTF-16LE"
           : even && data[0] == '\0' && data[2] == '\0' ? "UTF-16BE"
                                                        : NULL;
}

/* False: not valid in that encoding. */
static bool to_utf8(const char *encoding, const char *data, size_t n, char *out, size_t size)
{
    iconv_t cd = iconv_open("UTF-8", encoding);
    char *in = (char *)(uintptr_t)data; /* iconv's type; it only reads */
    const char *begin = out;
    bool good = cd != (iconv_t)-1 && iconv(cd, &in, &n, &out, &size) != (size_t)-1 &&
                strlen(begin) == (size_t)(out - begin); /* zeros: UTF-32 */
    if (cd != (iconv_t)-1) {
        (void)iconv_close(cd);
    }
    return good;
}

int config_text_decode(const char *file, const char *data, size_t n, char **ret_text,
                       struct error *err)
{
    static const char mark[] = "\xef\xbb\xbf";
    const char *utf16 = utf16_of(data, n);
    char *text = calloc(2, n + 1); /* two bytes of UTF-16 are at most three of UTF-8 */
    if (text == NULL) {
        return error_set(err, WEIR_ENOMEM, "%s: out of memory", file);
    }
    if (utf16 != NULL && !to_utf8(utf16, data, n, text, 2 * n)) {
        free(text);
        return error_set(err, WEIR_ECONFIG, "%s: neither UTF-8 nor UTF-16; save it as UTF-8", file);
    }
    if (utf16 == NULL) {
        memcpy(text, data, n);
    }
    const char *zero = utf16 == NULL ? memchr(data, '\0', n) : NULL;
    if (zero != NULL) {
        free(text);
        return error_set(err, WEIR_ECONFIG, "%s: not a text file: byte %zu is zero", file,
                         (size_t)(zero - data) + 1);
    }
    if (strncmp(text, mark, 3) == 0) {
        memmove(text, text + 3, strlen(text + 3) + 1);
    }
    if (strchr(text, '\n') == NULL) {
        for (char *p = text; (p = strchr(p, '\r')) != NULL;) {
            *p = '\n';
        }
    }
    newer_options_unmark(text);
    *ret_text = text;
    return 0;
}

int config_text_read(const char *path, char **ret_text, struct error *err)
{
    FILE *f = fopen(path, "re");
    if (f == NULL) {
        return error_errno(err, "open %s", path);
    }
    char *text = malloc(CONFIG_FILE_MAX + 1);
    if (text == NULL) {
        (void)fclose(f);
        return error_set(err, WEIR_ENOMEM, "%s: out of memory", path);
    }
    size_t n = fread(text, 1, CONFIG_FILE_MAX + 1, f);
    int rc = 0;
    if (ferror(f)) {
        rc = error_errno(err, "read %s", path);
    } else if (n > CONFIG_FILE_MAX) {
        rc = error_set(err, WEIR_ECONFIG, "%s: larger than %d bytes", path, CONFIG_FILE_MAX);
    } else {
        rc = config_text_decode(path, text, n, ret_text, err);
    }
    (void)fclose(f);
    free(text);
    return rc;
}

/* --- Words --- */

/* Characters that are invisible in an editor. */
static const char *const hidden[] = {"\xc2\xa0",     "\xe2\x80\x8b", "\xe2\x80\x8c", "\xe2\x80\x8d",
                                     "\xe2\x80\x8e", "\xe2\x80\x8f", "\xe2\x80\xaf", "\xe2\x81\xa0",
                                     "\xef\xbb\xbf", "\xc2\xad"};
#define N_HIDDEN (sizeof(hidden) / sizeof(hidden[0]))

/* Length of the hidden character at the start of `text`, or, with `len`, at its end; 0: none. */
static size_t hidden_at(const char *text, size_t len, bool end)
{
    for (size_t i = 0; i < N_HIDDEN; i++) {
        size_t n = strlen(hidden[i]);
        if (n <= len && memcmp(end ? text + len - n : text, hidden[i], n) == 0) {
            return n;
        }
    }
    return 0;
}

bool config_text_hides(const char *text)
{
    for (size_t i = 0; i < N_HIDDEN; i++) {
        if (strstr(text, hidden[i]) != NULL) {
            return true;
        }
    }
    return false;
}

void config_text_show(char *text)
{
    for (; *text != '\0'; text++) {
        size_t n = hidden_at(text, strlen(text), false);
        memset(text, ' ', n);
    }
}

char *config_text_trim(char *text, bool wide)
{
    size_t n = 0, len = strlen(text);
    do {
        n = strspn(text, SPACES);
        n = n == 0 && wide ? hidden_at(text, len, false) : n;
        text += n;
        len -= n;
    } while (n > 0);
    do {
        n = len > 0 && strchr(SPACES, text[len - 1]) != NULL;
        n = n == 0 && wide ? hidden_at(text, len, true) : n;
        len -= n;
    } while (n > 0);
    text[len] = '\0';
    return text;
}

char *config_text_comment(char *line)
{
    /* A # inside a word, as in a secret or a path, begins no comment. */
    for (char *p = line; (p = strchr(p, '#')) != NULL; p++) {
        if (p == line || p[-1] == ' ' || p[-1] == '\t') {
            *p = '\0';
            return p + 1;
        }
    }
    return NULL;
}

char *config_text_unquote(char *text)
{
    static const struct {
        const char *open, *close;
    } quotes[] = {{"\"", "\""},
                  {"'", "'"},
                  {"\xe2\x80\x9c", "\xe2\x80\x9d"},
                  {"\xe2\x80\x98", "\xe2\x80\x99"},
                  {"\xe2\x80\x9e", "\xe2\x80\x9c"},
                  {"\xc2\xab", "\xc2\xbb"}};
    text += strspn(text, SPACES);
    for (size_t i = 0; i < sizeof(quotes) / sizeof(quotes[0]); i++) {
        size_t open = strlen(quotes[i].open), close = strlen(quotes[i].close);
        if (strncmp(text, quotes[i].open, open) != 0) {
            continue;
        }
        for (char *p = text + open; (p = strstr(p, quotes[i].close)) != NULL; p += close) {
            const char *after = p + close;
            size_t spaces = strspn(after, SPACES);
            if (after[spaces] == '\0' || (after[spaces] == '#' && spaces > 0)) {
                *p = '\0';
                return text + open;
            }
        }
    }
    return NULL;
}

/* --- Numbers --- */

enum config_unit config_unit_of(const char *option)
{
    size_t n = strlen(option);
    return n > 3 && strcmp(option + n - 3, "_ms") == 0     ? CONFIG_UNIT_MS
           : n > 5 && strcmp(option + n - 5, "_days") == 0 ? CONFIG_UNIT_DAYS
           : strstr(option, "_gib") != NULL                ? CONFIG_UNIT_GIB
           : strstr(option, "_mib") != NULL                ? CONFIG_UNIT_MIB
           : strstr(option, "_kib") != NULL                ? CONFIG_UNIT_KIB
                                                           : CONFIG_UNIT_NONE;
}

/* Names of a unit, and its size in milliseconds or KiB. */
struct unit_name {
    const char *names; /* separated by spaces */
    uint64_t size;
};

/* 0: no such unit. */
static uint64_t unit_size(const char *name, enum config_unit unit)
{
    static const struct unit_name times[] = {{" ms msec msecs millisecond milliseconds ", 1},
                                             {" s sec secs second seconds ", 1000},
                                             {" m min mins minute minutes ", 60000},
                                             {" h hour hours ", 3600000},
                                             {" d day days ", 86400000},
                                             {" w week weeks ", 604800000},
                                             {0}},
                                  sizes[] = {{" k kb kib ", 1},
                                             {" m mb mib ", 1024},
                                             {" g gb gib ", 1024 * 1024},
                                             {" t tb tib ", 1024 * 1024 * 1024},
                                             {0}};
    const bool time = unit == CONFIG_UNIT_MS || unit == CONFIG_UNIT_DAYS;
    char word[20] = " ";
    size_t n = strlen(name);
    if (n == 0 || n + 3 > sizeof(word) || unit == CONFIG_UNIT_NONE) {
        return 0;
    }
    for (size_t i = 0; i < n; i++) {
        bool upper = !time && name[i] >= 'A' && name[i] <= 'Z';
        word[i + 1] = (char)(upper ? name[i] - 'A' + 'a' : name[i]);
    }
    word[n + 1] = ' ';
    for (const struct unit_name *u = time ? times : sizes; u->names != NULL; u++) {
        if (strstr(u->names, word) != NULL) {
            return u->size;
        }
    }
    return 0;
}

/* "12" or "1.25": *ret_value / *ret_scale; UINT64_MAX when it is beyond every range. False: not a
 * number. */
static bool take_decimal(const char **text, uint64_t *ret_value, uint64_t *ret_scale)
{
    const char *p = *text;
    uint64_t value = 0, scale = 1;
    size_t whole = strspn(p, DIGITS);
    size_t fraction = whole > 0 && p[whole] == '.' ? strspn(p + whole + 1, DIGITS) : 0;
    if (whole == 0 || fraction > FRACTION_MAX) {
        return false;
    }
    for (size_t i = 0; i < whole + fraction; i++) {
        uint64_t digit = (uint64_t)(p[i < whole ? i : i + 1] - '0');
        scale *= i < whole ? 1 : 10;
        if (__builtin_mul_overflow(value, 10, &value) ||
            __builtin_add_overflow(value, digit, &value)) {
            value = UINT64_MAX;
            break;
        }
    }
    *text = p + whole + (fraction > 0 ? fraction + 1 : 0);
    *ret_value = value;
    *ret_scale = scale;
    return true;
}

int config_text_number(const char *text, enum config_unit unit, uint64_t min, uint64_t max,
                       uint64_t *ret_value, struct error *err)
{
    static const struct unit_name units[] = {
        [CONFIG_UNIT_NONE] = {"", 1},          [CONFIG_UNIT_MS] = {" of milliseconds", 1},
        [CONFIG_UNIT_KIB] = {" of KiB", 1},    [CONFIG_UNIT_DAYS] = {" of days", 86400000},
        [CONFIG_UNIT_MIB] = {" of MiB", 1024}, [CONFIG_UNIT_GIB] = {" of GiB", 1024 * 1024}};
    const uint64_t one = units[unit].size;
    const char *p = text;
    uint64_t value = 0, scale = 1;
    if (!take_decimal(&p, &value, &scale)) {
        return error_set(err, WEIR_ECONFIG, "'%.40s' is not a whole number", text);
    }
    bool grouped = scale == 1000 && text[0] != '0' && value < 1000000;
    p += strspn(p, " \t");
    /* Without a unit, 1.000 may mean a thousand. */
    if (grouped && *p == '\0') {
        return error_set(err, WEIR_ECONFIG, "'%.40s' is ambiguous: write thousands without a point",
                         text);
    }
    uint64_t size = *p == '\0' ? one : unit_size(p, unit);
    if (size == 0) {
        return error_set(err, WEIR_ECONFIG, "'%.40s' is not a whole number%s", text,
                         units[unit].names);
    }
    if (value == UINT64_MAX || __builtin_mul_overflow(value, size, &value)) {
        return error_set(err, WEIR_ECONFIG, "%.40s is out of range", text);
    }
    if (value % (scale * one) != 0) {
        return error_set(err, WEIR_ECONFIG, "'%.40s' is not a whole number%s", text,
                         units[unit].names);
    }
    value /= scale * one;
    if (value < min || value > max) {
        return error_set(err, WEIR_ECONFIG, "%.40s is out of range", text);
    }
    *ret_value = value;
    return 0;
}
