#include "clients/cli/chat_owner.h"

#include <ctype.h>
#include <string.h>
#include <strings.h>

#include "base/text/strbuf.h"
#include "clients/cli/admin.h"
#include "clients/cli/cli.h"
#include "clients/cli/json.h"
#include "views/chat/settings.h"

bool chat_owner_parse_time(const char *text, uint32_t *ret_seconds)
{
    static const struct {
        char unit;
        uint32_t seconds;
    } units[] = {{'s', 1}, {'m', 60}, {'h', 3600}, {'d', 86400}};
    char number[16];
    size_t n = strlen(text);
    uint64_t value = 0, factor = 1;
    if (n == 0 || n >= sizeof(number)) {
        return false;
    }
    memcpy(number, text, n + 1);
    for (size_t i = 0; i < sizeof(units) / sizeof(units[0]); i++) {
        if (n > 1 && number[n - 1] == units[i].unit) {
            factor = units[i].seconds;
            number[n - 1] = '\0';
            break;
        }
    }
    if (!cli_parse_u64(number, 1, CHAT_BAN_SECONDS_MAX / factor, &value)) {
        return false;
    }
    *ret_seconds = (uint32_t)(value * factor);
    return true;
}

/* Names as people type them: capitals, and - for _. */
static bool is_name(const char *text, size_t n, const char *name)
{
    bool same = n == strlen(name);
    for (size_t i = 0; i < n && same; i++) {
        int c = tolower((unsigned char)text[i]);
        same = (c == '-' ? '_' : c) == name[i];
    }
    return same;
}

static bool parse_value(const char *text, uint32_t max, uint32_t *ret_value)
{
    bool off =
        strcasecmp(text, "no") == 0 || strcasecmp(text, "off") == 0 || strcmp(text, "0") == 0;
    if (off || strcasecmp(text, "yes") == 0 || strcasecmp(text, "on") == 0) {
        *ret_value = off ? 0 : 1;
        return off || max == 1;
    }
    return chat_owner_parse_time(text, ret_value) && *ret_value <= max;
}

bool chat_owner_parse_setting(struct chat_owner *o, const char *text, char ret_why[128])
{
    size_t n = strcspn(text, "=");
    struct strbuf names = strbuf_over(ret_why, 128);
    strbuf_put(&names, "settings are");
    for (unsigned i = 0; i < CHAT_SETTINGS; i++) {
        const struct chat_setting_info *info = &chat_setting_infos[i];
        if (is_name(text, n, info->name)) {
            o->setting = i;
            (void)snprintf(ret_why, 128, info->max == 1 ? "%s is yes or no" : "%s is 0 to %us",
                           info->name, info->max);
            return text[n] == '=' && parse_value(text + n + 1, info->max, &o->value);
        }
        strbuf_printf(&names, "%s %s", i > 0 ? "," : "", info->name);
    }
    return false;
}

json_t *chat_owner_request(const struct chat_owner *o, const char *room, const char *nonce)
{
    json_t *json = json_pack("{s:s, s:s, s:s}", "type", o->type, "room", room, "nonce", nonce);
    if (json == NULL) {
        return NULL;
    }
    int rv = 0;
    if (o->user != NULL) {
        rv |= json_object_set_new(json, "user", json_string(o->user));
    }
    if (o->reason != NULL) {
        rv |= json_object_set_new(json, "reason", json_string(o->reason));
    }
    if (o->seconds > 0) {
        rv |= json_object_set_new(json, "seconds", json_integer(o->seconds));
    }
    if (strcmp(o->type, "set") == 0 &&
        o->setting == CHAT_SLOW) { /* nodes of all versions know it */
        rv |= json_object_set_new(json, "type", json_string("slow"));
        rv |= json_object_set_new(json, "seconds", json_integer(o->value));
    } else if (strcmp(o->type, "set") == 0) {
        rv |=
            json_object_set_new(json, "setting", json_string(chat_setting_infos[o->setting].name));
        rv |= json_object_set_new(json, "value", json_integer(o->value));
    }
    if (o->after[0] != '\0') {
        rv |= json_object_set_new(json, "after", json_string(o->after));
    }
    if (rv != 0) {
        json_decref(json);
        return NULL;
    }
    return json;
}

/* "2026-01-31 12:00", local time. */
static void print_time(const json_t *ms)
{
    printf("%s", cli_local_text(json_integer_value(ms), "%Y-%m-%d %H:%M").text);
}

static void print_row(const struct chat_owner *o, const json_t *ban)
{
    const char *reason = admin_text(ban, "reason");
    const json_t *until = json_object_get(ban, "until");
    if (o->json) {
        cli_put_json(json_deep_copy(ban), JSON_COMPACT);
        printf("\n");
        return;
    }
    printf("%-25s since ", admin_text(ban, "user"));
    print_time(json_object_get(ban, "time"));
    if (json_integer_value(until) == 0) {
        printf(" permanently     ");
    } else {
        printf(" until ");
        print_time(until);
    }
    printf(" by %s%s%s\n", admin_text(ban, "by"), reason[0] != '\0' ? ": " : "", reason);
}

static bool print_page(struct chat_owner *o, const char *room, const json_t *answer)
{
    const char *next = admin_text(answer, "next");
    size_t i;
    const json_t *ban;
    json_array_foreach(json_object_get(answer, "items"), i, ban)
    {
        print_row(o, ban);
        o->listed++;
    }
    if (next[0] != '\0') {
        (void)snprintf(o->after, sizeof(o->after), "%s", next);
        return false;
    }
    if (o->listed == 0 && !o->json) {
        printf("no user is banned from %s\n", room);
    }
    return true;
}

bool chat_owner_answer(struct chat_owner *o, const char *room, const json_t *answer)
{
    if (strcmp(o->type, "bans") == 0) {
        return print_page(o, room, answer);
    }
    if (o->json) {
        cli_put_json(json_deep_copy(answer), JSON_COMPACT);
        printf("\n");
    } else if (strcmp(o->type, "set") == 0) {
        printf("%s: %s is now %u\n", room, chat_setting_infos[o->setting].name, o->value);
    } else if (strcmp(o->type, "unban") == 0) {
        printf("%s may write in %s again\n", o->user, room);
    } else if (o->seconds > 0) {
        printf("%s may not write in %s for %u s; to undo: weir chat %s --unban %s\n", o->user, room,
               o->seconds, room, o->user);
    } else {
        printf("%s is banned from %s; to undo: weir chat %s --unban %s\n", o->user, room, room,
               o->user);
    }
    return true;
}
