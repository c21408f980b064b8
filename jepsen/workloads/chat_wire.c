#include "jepsen/workloads/chat_wire.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static const char *const modes[CHAT_MODES] = {"no_links", "paused", "emotes_only",
                                              "followers_only"};

json_t *chat_wire_request(enum action action, unsigned user, unsigned value)
{
    char name[16], said[32];
    (void)snprintf(name, sizeof(name), "u%u", user);
    (void)snprintf(said, sizeof(said), "%u%s", value, value % 2 == 0 ? " example.org" : "");
    switch (action) {
    case SAY:
        return json_pack("{s:s, s:s}", "type", "send", "text", said);
    case SLOW:
        return json_pack("{s:s, s:i}", "type", "slow", "seconds", value);
    case BAN:
        return json_pack("{s:s, s:s, s:i}", "type", "ban", "user", name, "seconds", value);
    case UNBAN:
        return json_pack("{s:s, s:s}", "type", "unban", "user", name);
    case MODE:
        return json_pack("{s:s, s:s, s:i}", "type", "set", "setting", modes[value / 2], "value",
                         value % 2);
    case UNDO:
        return json_pack("{s:s, s:s, s:i}", "type", "undo", "moderator", "owner", "target", value);
    }
    return NULL;
}

static int64_t number(json_t *m, const char *name)
{
    return json_integer_value(json_object_get(m, name));
}

/* "u3" is 3, "owner" is OWNER_USER. */
static unsigned user_of(json_t *m, const char *name)
{
    const char *user = json_string_value(json_object_get(m, name));
    return user != NULL && user[0] == 'u' ? (unsigned)strtoul(user + 1, NULL, 10) : OWNER_USER;
}

static int64_t mode_of(json_t *m)
{
    int64_t i = 0;
    while (i < CHAT_MODES &&
           strcmp(modes[i], json_string_value(json_object_get(m, "setting"))) != 0) {
        i++;
    }
    return 2 * i + number(m, "value");
}

/* 1 for a ban, else the value of the setting. */
static int64_t state_after(json_t *undone)
{
    json_t *change = json_array_get(json_object_get(undone, "changes"), 0);
    return json_object_get(change, "until") != NULL
               ? 1
               : number(change, "seconds") + number(change, "value");
}

bool chat_wire_event(struct bytes *out, const char *type, json_t *m)
{
    int64_t offset = number(m, "offset"), ms = number(m, "time");
    if (strcmp(type, "message") == 0) {
        bytes_printf(out, " [%" PRId64 " :msg %lu %u %" PRId64 "]", offset,
                     strtoul(json_string_value(json_object_get(m, "text")), NULL, 10),
                     user_of(m, "user"), ms);
    } else if (strcmp(type, "slow") == 0) {
        bytes_printf(out, " [%" PRId64 " :slow %" PRId64 " %" PRId64 " %u]", offset,
                     number(m, "seconds"), ms, user_of(m, "by"));
    } else if (strcmp(type, "ban") == 0) {
        bytes_printf(out, " [%" PRId64 " :ban %u %" PRId64 " %" PRId64 "]", offset,
                     user_of(m, "user"), ms, number(m, "until"));
    } else if (strcmp(type, "unban") == 0) {
        bytes_printf(out, " [%" PRId64 " :unban %u %" PRId64 "]", offset, user_of(m, "user"), ms);
    } else if (strcmp(type, "setting") == 0) {
        bytes_printf(out, " [%" PRId64 " :mode %" PRId64 " %" PRId64 " %u]", offset, mode_of(m), ms,
                     user_of(m, "by"));
    } else if (strcmp(type, "undone") == 0) {
        bytes_printf(out, " [%" PRId64 " :undo %" PRId64 " %" PRId64 " %u %" PRId64 "]", offset,
                     number(m, "target"), ms, user_of(m, "by"), state_after(m));
    } else {
        return false;
    }
    return true;
}
