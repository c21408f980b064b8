#include "nodes/site/gate/emote_scan.h"

#include <stdint.h>
#include <string.h>
#include <strings.h>
#include <utf8proc.h>

#include "nodes/site/gate/words.h"

#define APOSTROPHE         0x2019
#define KEYCAP             0x20e3
#define EMOJI_PRESENTATION 0xfe0f

struct scan {
    const char *text, *at;
    int32_t previous, before_previous; /* code points; 0: the start of the text, or an emote */
    bool has_dot, is_in_link;          /* since the last space */
};

bool emote_place_is(const struct emote_place *place, const char *name)
{
    return strncasecmp(name, place->name, place->name_len) == 0 && name[place->name_len] == '\0';
}

static size_t read_code(const char *text, int32_t *ret_code)
{
    utf8proc_ssize_t n = utf8proc_iterate((const uint8_t *)text, -1, ret_code);
    return n > 0 ? (size_t)n : 1;
}

static bool is_in_name(int32_t c)
{
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '_';
}

static bool is_in_word(int32_t c)
{
    if (c < 0x80) {
        return is_in_name(c);
    }
    utf8proc_category_t category = utf8proc_category(c);
    return category >= UTF8PROC_CATEGORY_LU && category <= UTF8PROC_CATEGORY_NO && c != KEYCAP &&
           c != EMOJI_PRESENTATION;
}

static bool is_one_of(int32_t c, const char *characters)
{
    return c > 0 && c < 0x80 && strchr(characters, c) != NULL;
}

/* `near` is beside a name, and `far` beyond it. They make the name a part of something else, as in
 * "@name", "name's" or "name.org". */
static bool is_attached(int32_t near, int32_t far)
{
    bool joins = near == APOSTROPHE || is_one_of(near, ".-':");
    return is_in_word(near) || is_one_of(near, "@#$%&=+/\\") || (joins && is_in_word(far));
}

static bool find_word(const struct scan *s, struct emote_place *ret_place)
{
    bool is_bot_command = s->previous == '!' && s->at == s->text + 1;
    if (!is_in_name(*s->at) || is_bot_command || is_attached(s->previous, s->before_previous)) {
        return false;
    }
    const char *end = s->at;
    while (is_in_name(*end)) {
        end++;
    }
    int32_t near = 0, far = 0;
    if (*end != '\0') {
        (void)read_code(end + read_code(end, &near), &far);
    }
    bool is_keycap = near == EMOJI_PRESENTATION || near == KEYCAP;
    if (is_keycap || (is_attached(near, far) && words_emote_len(end) == 0)) {
        return false;
    }
    *ret_place = (struct emote_place){s->at, end, s->at, (size_t)(end - s->at)};
    return true;
}

static bool find_place(const struct scan *s, struct emote_place *ret_place)
{
    if (s->is_in_link) {
        return false;
    }
    size_t n = words_emote_len(s->at);
    if (n == 0) {
        return find_word(s, ret_place);
    }
    *ret_place = (struct emote_place){s->at, s->at + n, s->at + 1, n - 2};
    return true;
}

/* A link begins with a slash after a colon or a dot. A space, an emoji or punctuation outside ASCII
 * ends it. */
static void pass_character(struct scan *s)
{
    int32_t c = 0;
    s->at += read_code(s->at, &c);
    if (c == ' ' || (c >= 0x80 && !is_in_word(c))) {
        s->has_dot = s->is_in_link = false;
    }
    s->has_dot |= c == '.';
    s->is_in_link |= c == '/' && (s->has_dot || s->previous == ':');
    s->before_previous = s->previous;
    s->previous = c;
}

bool emote_scan(const char *text, emote_place_cb cb, void *data)
{
    struct scan s = {.text = text, .at = text};
    const char *emoji_end = text;
    bool has_only_emotes = true;
    while (*s.at != '\0') {
        struct emote_place place;
        if (find_place(&s, &place) && cb(data, &place)) {
            s.at = place.end;
            s.previous = s.before_previous = 0;
            continue;
        }
        if (has_only_emotes && s.at >= emoji_end) {
            emoji_end = s.at + words_emoji_len(s.at);
            has_only_emotes = emoji_end > s.at;
        }
        pass_character(&s);
    }
    return has_only_emotes;
}
