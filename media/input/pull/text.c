#include "media/input/pull/text.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/param.h>

#include "base/text/strbuf.h"

#define BLANKS " \t"

char *line_next(char **rest)
{
    char *line = strsep(rest, "\n");
    if (line == NULL) {
        return NULL;
    }
    size_t len = strcspn(line, "\r");
    while (len > 0 && isblank((unsigned char)line[len - 1])) {
        len--;
    }
    line[len] = '\0';
    return line + strspn(line, BLANKS);
}

const char *line_after(const char *line, const char *prefix)
{
    size_t n = strlen(prefix);
    return strncasecmp(line, prefix, n) == 0 ? line + n + strspn(line + n, BLANKS) : NULL;
}

const char *line_item_end(const char *item, char separator)
{
    for (bool is_quoted = false; *item != '\0' && (is_quoted || *item != separator); item++) {
        is_quoted = is_quoted != (*item == '"');
    }
    return item;
}

bool line_attribute(const char *list, char separator, const char *name, char *ret_value,
                    size_t size)
{
    ret_value[0] = '\0';
    while (*list != '\0') {
        const char *end = line_item_end(list, separator);
        const char *value = line_after(list + strspn(list, BLANKS), name);
        value = value != NULL ? line_after(value, "=") : NULL;
        if (value != NULL && value[0] == '"') {
            return str_copy_n(ret_value, size, value + 1, strcspn(value + 1, "\""));
        }
        if (value != NULL) {
            size_t len = strcspn(value, BLANKS);
            return str_copy_n(ret_value, size, value, MIN(len, (size_t)(end - value)));
        }
        list = end + (*end != '\0');
    }
    return false;
}

uint32_t line_number(const char *list, char separator, const char *name, uint32_t otherwise)
{
    char text[24];
    bool found = line_attribute(list, separator, name, text, sizeof(text));
    return found && isdigit((unsigned char)text[0]) ? (uint32_t)strtoul(text, NULL, 10) : otherwise;
}

size_t line_hex(const char *text, uint8_t *ret_bytes, size_t size)
{
    size_t n = 0;
    for (; n < size && isxdigit((unsigned char)text[0]) && isxdigit((unsigned char)text[1]);
         text += 2) {
        ret_bytes[n++] = (uint8_t)strtoul((const char[]){text[0], text[1], '\0'}, NULL, 16);
    }
    return n;
}
