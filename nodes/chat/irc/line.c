#include "nodes/chat/irc/line.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "nodes/site/gate/words.h"

#define ID_SIZE      37
#define ID_OFFSET_AT 24

char *irc_word(char **text)
{
    char *word = *text + strspn(*text, " "), *end = word + strcspn(word, " ");
    *text = end + strspn(end, " ");
    *end = '\0';
    return word;
}

char *irc_name(char *word)
{
    for (char *p = word; *p != '\0'; p++) {
        *p = *p >= 'A' && *p <= 'Z' ? (char)(*p | 0x20) : *p;
    }
    return word + (word[0] == '#' || word[0] == '@');
}

void irc_parse(char *text, struct irc_line *line)
{
    char *none = text + strlen(text), *tags = text[0] == '@' ? irc_word(&text) + 1 : NULL;
    *line = (struct irc_line){none, none, none, {none, none, none, none}};
    for (char *value; (value = strsep(&tags, ";")) != NULL;) {
        const char *name = strsep(&value, "=");
        if (value != NULL && strcmp(name, "reply-parent-msg-id") == 0) {
            line->reply_to = value;
        } else if (value != NULL && strcmp(name, "client-nonce") == 0) {
            line->client_nonce = value;
        }
    }
    if (text[0] == ':') {
        (void)irc_word(&text);
    }
    line->command = irc_word(&text);
    for (unsigned i = 0; i < IRC_PARAMS_MAX; i++) {
        if (text[0] == ':') {
            line->params[i] = text + 1;
            return;
        }
        line->params[i] = irc_word(&text);
    }
}

void irc_put_tag(struct bytes *out, const char *name, const char *value)
{
    static const char special[] = "; \\\r\n", escaped[] = ":s\\rn";
    bytes_printf(out, "%c%s=", out->len == 0 || out->data[out->len - 1] == '\n' ? '@' : ';', name);
    while (*value != '\0') {
        size_t n = strcspn(value, special);
        bytes_put(out, value, n);
        value += n;
        if (*value != '\0') {
            bytes_printf(out, "\\%c", escaped[strchr(special, *value++) - special]);
        }
    }
}

void irc_put_number(struct bytes *out, const char *name, int64_t value)
{
    irc_put_tag(out, name, "");
    bytes_printf(out, "%lld", (long long)value);
}

int64_t irc_id(const char *name)
{
    return (int64_t)(words_digest(name) >> 11); /* exact as a number of JavaScript */
}

static void message_id(const char *room, int64_t offset, char out[ID_SIZE])
{
    uint64_t hash = words_digest(room);
    (void)snprintf(out, ID_SIZE, "%08x-%04x-4000-8000-%012llx", (uint32_t)hash,
                   (uint16_t)(hash >> 32), (unsigned long long)offset & 0xffffffffffff);
}

void irc_put_message_id(struct bytes *out, const char *name, const char *room, int64_t offset)
{
    char id[ID_SIZE];
    message_id(room, offset, id);
    irc_put_tag(out, name, id);
}

int64_t irc_offset_of(const char *room, const char *id)
{
    char expected[ID_SIZE];
    int64_t offset = strlen(id) == ID_SIZE - 1 ? strtoll(id + ID_OFFSET_AT, NULL, 16) : -1;
    message_id(room, offset, expected);
    return strcasecmp(id, expected) == 0 ? offset : -1;
}
