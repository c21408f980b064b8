#include "nodes/chat/irc/slash.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "nodes/chat/irc/line.h"
#include "nodes/runtime/json/duration.h"
#include "nodes/site/gate/words.h"

#define ACTION           "\001ACTION "
#define SET(name, value) "{\"type\":\"set\",\"setting\":\"" name "\",\"value\":" #value "}"
#define ROLE(name, on)   "{\"type\":\"role\",\"role\":\"" name "\",\"on\":" #on "}"

enum { PLAIN, ME };
static const struct slash commands[] = {
    {"", "{\"type\":\"send\"}", "t", NULL, "msg_rejected", "TEXT"},
    {"me", "{\"type\":\"send\",\"style\":\"action\"}", "t", NULL, "msg_rejected", "TEXT"},
    {"announce", "{\"type\":\"send\",\"style\":\"announcement\"}", "t", NULL, "msg_rejected",
     "TEXT"},
    {"ban", "{\"type\":\"ban\"}", "ur", "ban_success", "usage_ban",
     "USER [REASON]. A ban has no end; give a duration to /timeout."},
    {"timeout", "{\"type\":\"ban\",\"seconds\":600}", "udr", "timeout_success", "usage_timeout",
     "USER [10m] [REASON]"},
    {"unban", "{\"type\":\"unban\"}", "u", "unban_success", "bad_unban_no_ban", "USER"},
    {"untimeout", "{\"type\":\"unban\",\"timeout\":true}", "u", "untimeout_success",
     "bad_unban_no_ban", "USER"},
    {"delete", "{\"type\":\"delete\"}", "m", "delete_message_success", "bad_delete_message_error",
     "ID"},
    {"clear", "{\"type\":\"clear\"}", "", NULL, "usage_clear", ""},
    {"purge", "{\"type\":\"purge\"}", "u", "purge_success", "usage_purge", "USER"},
    {"slow", "{\"type\":\"slow\",\"seconds\":30}", "d", NULL, "usage_slow_on", "[SECONDS]"},
    {"slowoff", "{\"type\":\"slow\",\"seconds\":0}", "", NULL, "usage_slow_off", ""},
    {"followers", SET("followers_only", 1), "a", NULL, "usage_followers_on", "[MINUTES]"},
    {"followersoff", SET("followers_only", 0), "", NULL, "usage_followers_off", ""},
    {"subscribers", SET("subscribers_only", 1), "", NULL, "usage_subs_on", ""},
    {"subscribersoff", SET("subscribers_only", 0), "", NULL, "usage_subs_off", ""},
    {"emoteonly", SET("emotes_only", 1), "", NULL, "usage_emote_only_on", ""},
    {"emoteonlyoff", SET("emotes_only", 0), "", NULL, "usage_emote_only_off", ""},
    {"r9kbeta", SET("unique", 1), "", NULL, "usage_r9k_on", ""},
    {"r9kbetaoff", SET("unique", 0), "", NULL, "usage_r9k_off", ""},
    {"uniquechat", SET("unique", 1), "", NULL, "usage_r9k_on", ""},
    {"uniquechatoff", SET("unique", 0), "", NULL, "usage_r9k_off", ""},
    {"mod", ROLE("moderator", true), "u", "mod_success", "usage_mod", "USER"},
    {"unmod", ROLE("moderator", false), "u", "unmod_success", "usage_unmod", "USER"},
    {"vip", ROLE("vip", true), "u", "vip_success", "usage_vip", "USER"},
    {"unvip", ROLE("vip", false), "u", "unvip_success", "usage_unvip", "USER"},
    {"mods", "{\"type\":\"holders\",\"role\":\"moderator\"}", "", "room_mods", "usage_mods", ""},
    {"vips", "{\"type\":\"holders\",\"role\":\"vip\"}", "", "vips_success", "usage_vips", ""},
    {"color", "{\"type\":\"color\"}", "k", "color_changed", "usage_color", "#1e90ff"},
    {"raid", "{\"type\":\"raid\"}", "c", "raid_success", "usage_raid", "CHANNEL"},
    {"w", NULL, "", NULL, "whisper_restricted", ""},
    {"commercial", NULL, "", NULL, "bad_commercial_error", ""},
    {"host", NULL, "", NULL, "bad_host_error", ""},
    {"unhost", NULL, "", NULL, "not_hosting", ""},
};

/* "90", "10m", "1h30m". A bare number counts in `unit` seconds. -1: malformed. */
static int64_t seconds_of(const char *word, int64_t unit)
{
    static const struct {
        const char *name;
        int64_t seconds;
    } units[] = {{"seconds", 1},
                 {"minutes", 60},
                 {"hours", 3600},
                 {"days", 86400},
                 {"weeks", 604800},
                 {"months", 2592000},
                 {0}};
    int64_t sum = 0;
    while (*word != '\0') {
        size_t digits = strspn(word, "0123456789"), i = 0;
        const char *name = word + digits + strspn(word + digits, " ");
        size_t n = strcspn(name, "0123456789 ");
        while (units[i].name != NULL && strncasecmp(units[i].name, name, n) != 0) {
            i++;
        }
        if (digits == 0 || digits > 8 || units[i].name == NULL || sum > UINT32_MAX) {
            return -1;
        }
        sum += strtoll(word, NULL, 10) * (n == 0 ? unit : units[i].seconds);
        word = name + n + strspn(name + n, " ");
    }
    return sum;
}

/* The names that Twitch accepts, with their values in CSS. */
static const char *color_of(const char *word)
{
    static const char *const names[][2] = {
        {"blue", "#0000FF"},      {"blueviolet", "#8A2BE2"},  {"cadetblue", "#5F9EA0"},
        {"chocolate", "#D2691E"}, {"coral", "#FF7F50"},       {"dodgerblue", "#1E90FF"},
        {"firebrick", "#B22222"}, {"goldenrod", "#DAA520"},   {"green", "#008000"},
        {"hotpink", "#FF69B4"},   {"orangered", "#FF4500"},   {"red", "#FF0000"},
        {"seagreen", "#2E8B57"},  {"springgreen", "#00FF7F"}, {"yellowgreen", "#9ACD32"},
    };
    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
        word = strcasecmp(names[i][0], word) == 0 ? names[i][1] : word;
    }
    return word;
}

static bool set_text(json_t *request, const char *name, const char *text)
{
    return json_object_set_new(request, name, json_string(text)) == 0;
}

static bool set_number(json_t *request, const char *name, int64_t number)
{
    return number >= 0 && json_object_set_new(request, name, json_integer(number)) == 0;
}

static bool take(json_t *request, const struct slash *command, char letter, const char *room,
                 char **text)
{
    char *rest = *text;
    int64_t seconds = 0;
    *text += strchr("art", letter) != NULL ? strlen(rest) : 0;
    switch (letter) {
    case 'u':
    case 'c':
        return set_text(request, letter == 'u' ? "user" : "channel", irc_name(irc_word(text)));
    case 'd': /* a timeout of 0 would be a permanent ban */
        if (strspn(rest, "-0123456789") == 0) {
            return true;
        }
        seconds = seconds_of(irc_word(text), 1);
        return (seconds > 0 || command->takes[0] != 'u') && set_number(request, "seconds", seconds);
    case 'a':
        seconds = seconds_of(rest, 60);
        return set_number(request, "value", seconds == 0 ? 1 : seconds);
    case 'm':
        return set_number(request, "offset", irc_offset_of(room, irc_word(text)));
    case 'k':
        return set_text(request, "color", color_of(irc_word(text)));
    case 'r': /* "/ban USER 60" would be permanent */
        return (json_object_get(request, "seconds") != NULL || !duration_begins(rest)) &&
               set_text(request, "reason", rest);
    default:
        return set_text(request, "text", rest);
    }
}

static size_t color_digits(const char *text)
{
    size_t n = strspn(text, "0123456789");
    return n < 2 ? n : 2;
}

/* Removes IRC's codes for bold, colours and the like. Tabs become spaces. */
static void strip_formatting(char *text)
{
    for (const char *p = text; *p != '\0'; p++) {
        if (*p == '\003' && color_digits(p + 1) > 0) {
            p += color_digits(p + 1);
            p += p[1] == ',' && color_digits(p + 2) > 0 ? 1 + color_digits(p + 2) : 0;
        } else if (strchr("\002\003\017\021\026\035\036\037", *p) == NULL) {
            *text++ = *p == '\t' ? ' ' : *p;
        }
    }
    *text = '\0';
}

/* Commands also start with a dot, because IRC programs keep those with a slash for themselves. */
static const struct slash *find(char **text)
{
    char *line = *text;
    size_t n = strcspn(line, " ");
    if (strncmp(line, ACTION, strlen(ACTION)) == 0) {
        *text += strlen(ACTION);
        (*text)[strcspn(*text, "\001")] = '\0';
        return &commands[ME];
    }
    for (size_t i = ME;
         (line[0] == '/' || line[0] == '.') && i < sizeof(commands) / sizeof(commands[0]); i++) {
        if (strlen(commands[i].name) == n - 1 &&
            strncasecmp(commands[i].name, line + 1, n - 1) == 0) {
            (void)irc_word(text);
            return &commands[i];
        }
    }
    return line[0] == '/' && n > 1 ? NULL : &commands[PLAIN];
}

const struct slash *slash_parse(char *text, const char *room, json_t **ret_request)
{
    strip_formatting(text);
    if (text[0] == '/' && strncmp(text, "/me ", 4) != 0) { /* Chatterino marks a repeated line */
        words_trim_end(text);
    }
    const struct slash *command = find(&text);
    json_t *request =
        command != NULL && command->request != NULL ? json_loads(command->request, 0, NULL) : NULL;
    bool good = request != NULL;
    for (size_t i = 0; good && command->takes[i] != '\0'; i++) {
        good = take(request, command, command->takes[i], room, &text);
    }
    if (!good || text[0] != '\0') {
        json_decref(request);
        request = NULL;
    }
    *ret_request = request;
    return command;
}
