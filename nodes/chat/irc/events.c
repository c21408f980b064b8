#include "nodes/chat/irc/events.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "nodes/runtime/json/members.h"
#include "nodes/site/gate/emote_scan.h"

struct writer {
    struct bytes *out;
    uint8_t format;
    const char *room;
    size_t start; /* of the present line */
};

static int64_t number(const json_t *e, const char *name)
{
    return json_integer_value(json_object_get(e, name));
}

/* A relay's events come from another machine, so any member may have the wrong type. */
static const char *text_of(const json_t *e, const char *name)
{
    const char *text = member_text(e, name);
    return text != NULL ? text : "";
}

static bool is(const json_t *e, const char *name, const char *value)
{
    return strcmp(text_of(e, name), value) == 0;
}

/* --- Lines: tags are written first, and dropped if the client has not asked for them --- */

static void end_tags(struct writer *w)
{
    if ((w->format & FORMAT_TAGS) != 0 && w->out->len > w->start) {
        bytes_put_u8(w->out, ' ');
    } else {
        w->out->len = w->start;
    }
}

/* Without Twitch's commands, a client gets `plain` as a notice; NULL: nothing. */
static void end_line(struct writer *w, const char *command, const char *text, const char *plain)
{
    if ((w->format & FORMAT_COMMANDS) == 0 && strcmp(command, "NOTICE") != 0) {
        w->out->len = w->start;
        if (plain != NULL) {
            irc_notice_put(w->out, 0, w->room, "", plain);
        }
        return;
    }
    const char *target = w->room[0] != '\0' ? " #" : text[0] != '\0' ? " *" : "";
    end_tags(w);
    bytes_printf(w->out, ":" IRC_SERVER " %s%s%s%s%s\r\n", command, target, w->room,
                 text[0] != '\0' ? " :" : "", text);
}

void irc_notice_put(struct bytes *out, uint8_t format, const char *room, const char *id,
                    const char *text)
{
    struct writer w = {out, format, room, out->len};
    if (id[0] != '\0') {
        irc_put_tag(out, "msg-id", id);
    }
    end_line(&w, "NOTICE", text, NULL);
}

/* --- Tags --- */

static void put_place(struct writer *w, const json_t *e)
{
    irc_put_number(w->out, "room-id", irc_id(w->room));
    irc_put_number(w->out, "tmi-sent-ts", number(e, "time"));
}

static void put_user(struct writer *w, const json_t *e, const char *user)
{
    const char *role = text_of(e, "role"), *name = text_of(e, "display_name");
    const json_t *badges = json_object_get(e, "badges"),
                 *sub = is(e, "user", user) && number(e, "tier") > 0 ? e : NULL;
    char subscriber[40] = "", all[128];
    bool gifter = false;
    for (size_t i = 0; i < json_array_size(badges); i++) {
        const json_t *b = json_array_get(badges, i);
        if (is(b, "kind", "sub")) {
            sub = b;
        } else if (is(b, "kind", "gifter")) {
            gifter = true;
        } else {
            role = text_of(b, "kind");
        }
    }
    if (sub != NULL) {
        (void)snprintf(subscriber, sizeof(subscriber), ",subscriber/%lld",
                       (long long)number(sub, "months"));
    }
    (void)snprintf(all, sizeof(all), "%.16s%s%s%s",
                   strcmp(role, "owner") == 0 ? "broadcaster" : role, role[0] != '\0' ? "/1" : "",
                   subscriber, gifter ? ",sub-gifter/1" : "");
    bool moderator = strcmp(role, "moderator") == 0 || strcmp(role, "staff") == 0;
    irc_put_tag(w->out, "badge-info", subscriber + 1);
    irc_put_tag(w->out, "badges", all + (all[0] == ','));
    irc_put_tag(w->out, "color", text_of(e, "color"));
    irc_put_tag(w->out, "display-name", name[0] != '\0' ? name : user);
    irc_put_number(w->out, "mod", moderator);
    irc_put_number(w->out, "subscriber", sub != NULL);
    irc_put_number(w->out, "user-id", irc_id(user));
    irc_put_tag(w->out, "user-type", moderator ? "mod" : "");
    if (strcmp(role, "vip") == 0) {
        irc_put_number(w->out, "vip", 1);
    }
}

struct emote_tag {
    struct bytes *out;
    const char *text, *name;
    bool has_names, has_places; /* in the tag, and of this name */
};

static size_t count_code_points(const char *from, const char *to)
{
    size_t n = 0;
    for (; from < to; from++) {
        n += (*from & 0xc0) != 0x80;
    }
    return n;
}

static bool put_emote_place(void *data, const struct emote_place *place)
{
    struct emote_tag *tag = data;
    if (!emote_place_is(place, tag->name)) {
        return false;
    }
    if (!tag->has_places) {
        bytes_printf(tag->out, "%s%s", tag->has_names ? "/" : "", tag->name);
    }
    size_t first = count_code_points(tag->text, place->start);
    bytes_printf(tag->out, "%c%zu-%zu", tag->has_places ? ',' : ':', first,
                 first + (size_t)(place->end - place->start) - 1);
    tag->has_names = tag->has_places = true;
    return true;
}

/* name:first-last,first-last/name:... in code points. */
static void put_emotes(struct writer *w, const json_t *e)
{
    const json_t *names = json_object_get(e, "emotes");
    struct emote_tag tag = {.out = w->out, .text = text_of(e, "text")};
    irc_put_tag(w->out, "emotes", "");
    for (size_t i = 0; i < json_array_size(names); i++) {
        tag.name = json_string_value(json_array_get(names, i));
        tag.has_places = false;
        if (tag.name != NULL) {
            (void)emote_scan(tag.text, put_emote_place, &tag);
        }
    }
}

static void put_message_tags(struct writer *w, const json_t *e, const char *user)
{
    put_user(w, e, user);
    put_emotes(w, e);
    irc_put_tag(w->out, "flags", "");
    irc_put_message_id(w->out, "id", w->room, number(e, "offset"));
    put_place(w, e);
}

/* --- Events --- */

static void user_notice(struct writer *w, const json_t *e, const char *user, const char *id,
                        const char *system)
{
    const char *text = system[0] == '\0' ? text_of(e, "text") : "";
    put_message_tags(w, e, user);
    irc_put_tag(w->out, "login", user);
    irc_put_tag(w->out, "msg-id", id);
    irc_put_tag(w->out, "system-msg", system);
    end_line(w, "USERNOTICE", text, system[0] != '\0' ? system : text);
}

static void on_message(struct writer *w, const json_t *e)
{
    const json_t *reply = json_object_get(e, "reply");
    const char *user = text_of(e, "user"), *nonce = text_of(e, "nonce"),
               *parent = text_of(reply, "user");
    bool action = is(e, "style", "action");
    if (is(e, "text", "")) {
        return;
    }
    if (is(e, "style", "announcement")) {
        irc_put_tag(w->out, "msg-param-color", "PRIMARY");
        user_notice(w, e, user, "announcement", "");
        return;
    }
    put_message_tags(w, e, user);
    irc_put_tag(w->out, "client-nonce",
                strncmp(nonce, IRC_NONCE, strlen(IRC_NONCE)) == 0 ? nonce + strlen(IRC_NONCE)
                                                                  : nonce);
    irc_put_number(w->out, "first-msg", json_is_true(json_object_get(e, "first")));
    if (reply != NULL) {
        irc_put_message_id(w->out, "reply-parent-msg-id", w->room, number(reply, "target"));
        irc_put_message_id(w->out, "reply-thread-parent-msg-id", w->room, number(reply, "target"));
        irc_put_number(w->out, "reply-parent-user-id", irc_id(parent));
        irc_put_tag(w->out, "reply-parent-user-login", parent);
        irc_put_tag(w->out, "reply-parent-display-name", parent);
        irc_put_tag(w->out, "reply-parent-msg-body", text_of(reply, "text"));
    }
    end_tags(w);
    bytes_printf(w->out, ":%s!%s@%s." IRC_SERVER " PRIVMSG #%s :%s%s%s\r\n", user, user, user,
                 w->room, action ? "\001ACTION " : "", text_of(e, "text"), action ? "\001" : "");
}

static const char *giver_of(const json_t *e)
{
    return is(e, "by", "") ? "ananonymousgifter" : text_of(e, "by");
}

/* It comes before the single gifts of a purchase for the room, with an id of its own. */
static void announce_gifts(struct writer *w, const json_t *e)
{
    char text[128], scope[64];
    (void)snprintf(text, sizeof(text), "%s is gifting %lld tier %lld subscription%s to the room",
                   is(e, "by", "") ? "Somebody" : text_of(e, "by"), (long long)number(e, "count"),
                   (long long)number(e, "tier"), number(e, "count") == 1 ? "" : "s");
    (void)snprintf(scope, sizeof(scope), "%s gifts", w->room);
    put_user(w, e, giver_of(e));
    irc_put_tag(w->out, "emotes", "");
    irc_put_tag(w->out, "flags", "");
    irc_put_message_id(w->out, "id", scope, number(e, "offset"));
    put_place(w, e);
    irc_put_tag(w->out, "login", giver_of(e));
    irc_put_tag(w->out, "msg-id", "submysterygift");
    irc_put_number(w->out, "msg-param-mass-gift-count", number(e, "count"));
    irc_put_number(w->out, "msg-param-sub-plan", 1000 * number(e, "tier"));
    irc_put_tag(w->out, "system-msg", text);
    end_line(w, "USERNOTICE", "", text);
    w->start = w->out->len;
}

static void on_tip(struct writer *w, const json_t *e)
{
    irc_put_tag(w->out, "msg-id", "tip");
    if (json_object_get(e, "minor") != NULL) {
        bool is_anonymous = json_is_true(json_object_get(e, "anonymous"));
        irc_put_tag(w->out, "login", is_anonymous ? "" : text_of(e, "user"));
        irc_put_number(w->out, "msg-param-amount", number(e, "minor"));
        irc_put_tag(w->out, "msg-param-currency", text_of(e, "currency"));
        irc_put_number(w->out, "msg-param-exponent", number(e, "digits"));
        irc_put_tag(w->out, "msg-param-message", text_of(e, "message"));
    }
    irc_put_message_id(w->out, "id", w->room, number(e, "offset"));
    end_line(w, "NOTICE", text_of(e, "text"), NULL);
}

static void on_notice(struct writer *w, const json_t *e)
{
    const char *user = text_of(e, "user"), *text = text_of(e, "text");
    if (text[0] == '\0') {
        return;
    }
    if (is(e, "kind", "tip")) {
        on_tip(w, e);
        return;
    }
    if (!is(e, "kind", "sub")) {
        irc_notice_put(w->out, w->format, w->room, text_of(e, "kind"), text);
        return;
    }
    if (number(e, "count") > 0 && number(e, "index") == 0) {
        announce_gifts(w, e);
    }
    irc_put_number(w->out, "msg-param-sub-plan", 1000 * number(e, "tier"));
    irc_put_tag(w->out, "msg-param-sub-plan-name", w->room);
    if (json_object_get(e, "gift") == NULL) {
        irc_put_number(w->out, "msg-param-cumulative-months", number(e, "months"));
        irc_put_number(w->out, "msg-param-should-share-streak", 0);
        user_notice(w, e, user, number(e, "months") > 1 ? "resub" : "sub", text);
        return;
    }
    irc_put_number(w->out, "msg-param-months", number(e, "months"));
    irc_put_number(w->out, "msg-param-gift-months", number(e, "gift"));
    irc_put_number(w->out, "msg-param-recipient-id", irc_id(user));
    irc_put_tag(w->out, "msg-param-recipient-user-name", user);
    irc_put_tag(w->out, "msg-param-recipient-display-name", user);
    user_notice(w, e, giver_of(e), "subgift", text);
}

static void on_raided(struct writer *w, const json_t *e)
{
    const char *channel = text_of(e, "channel");
    char text[96];
    (void)snprintf(text, sizeof(text), "%s raids with %lld viewers", channel,
                   (long long)number(e, "viewers"));
    irc_put_tag(w->out, "msg-param-displayName", channel);
    irc_put_tag(w->out, "msg-param-login", channel);
    irc_put_number(w->out, "msg-param-viewerCount", number(e, "viewers"));
    user_notice(w, e, channel, "raid", text);
}

/* Twitch removes a user's messages with a timeout of a second. */
static void on_clear(struct writer *w, const json_t *e)
{
    int64_t seconds = is(e, "type", "ban") ? number(e, "seconds") : !is(e, "user", "");
    if (seconds > 0) {
        irc_put_number(w->out, "ban-duration", seconds);
    }
    if (!is(e, "user", "")) {
        irc_put_number(w->out, "target-user-id", irc_id(text_of(e, "user")));
    }
    put_place(w, e);
    end_line(w, "CLEARCHAT", text_of(e, "user"), NULL);
}

static void on_deleted(struct writer *w, const json_t *e)
{
    irc_put_tag(w->out, "login", text_of(e, "user"));
    irc_put_message_id(w->out, "target-msg-id", w->room, number(e, "target"));
    put_place(w, e);
    end_line(w, "CLEARMSG", "<deleted>", NULL);
}

static const struct mode {
    const char *setting, *tag, *notice, *title;
} modes[] = {
    {"emotes_only", "emote-only", "emote_only", "Emote-only"},
    {"followers_only", "followers-only", "followers", "Followers-only"},
    {"unique", "r9k", "r9k", "Unique-chat"},
    {"slow", "slow", "slow", "Slow"},
    {"subscribers_only", "subs-only", "subs", "Subscribers-only"},
    {0},
};

static void put_mode(struct writer *w, const struct mode *mode, int64_t value)
{
    bool minutes = strcmp(mode->setting, "followers_only") == 0;
    irc_put_number(w->out, mode->tag, !minutes ? value : value == 0 ? -1 : value / 60);
}

static void on_joined(struct writer *w, const json_t *e)
{
    for (const struct mode *mode = modes; mode->tag != NULL; mode++) {
        put_mode(w, mode, number(json_object_get(e, "settings"), mode->setting));
    }
    irc_put_number(w->out, "room-id", irc_id(w->room));
    end_line(w, "ROOMSTATE", "", NULL);
}

static void on_setting(struct writer *w, const json_t *e)
{
    bool slow = is(e, "type", "slow");
    int64_t value = number(e, slow ? "seconds" : "value");
    for (const struct mode *mode = modes; mode->tag != NULL; mode++) {
        char id[32], text[64];
        if (is(e, slow ? "type" : "setting", mode->setting)) {
            put_mode(w, mode, value);
            irc_put_number(w->out, "room-id", irc_id(w->room));
            end_line(w, "ROOMSTATE", "", NULL);
            (void)snprintf(id, sizeof(id), "%s_%s", mode->notice, value != 0 ? "on" : "off");
            (void)snprintf(text, sizeof(text), "%s mode is %s.", mode->title,
                           value != 0 ? "on" : "off");
            irc_notice_put(w->out, w->format, w->room, id, text);
        }
    }
}

static void on_userstate(struct writer *w, const json_t *e)
{
    put_user(w, e, text_of(e, "user"));
    irc_put_tag(w->out, "emote-sets", "0");
    if (number(e, "offset") >= 0) {
        irc_put_message_id(w->out, "id", w->room, number(e, "offset"));
    }
    end_line(w, w->room[0] != '\0' ? "USERSTATE" : "GLOBALUSERSTATE", "", NULL);
}

static void put_event(struct bytes *out, const json_t *e, uint8_t format)
{
    static const struct {
        const char *type;
        void (*put)(struct writer *w, const json_t *e);
    } events[] = {
        {"message", on_message},     {"notice", on_notice}, {"raided", on_raided},
        {"ban", on_clear},           {"purged", on_clear},  {"deleted", on_deleted},
        {"joined", on_joined},       {"slow", on_setting},  {"setting", on_setting},
        {"userstate", on_userstate},
    };
    struct writer w = {out, format, text_of(e, "room"), out->len};
    for (size_t i = 0; i < sizeof(events) / sizeof(events[0]); i++) {
        if (is(e, "type", events[i].type)) {
            events[i].put(&w, e);
        }
    }
}

void irc_event_put(struct bytes *out, const struct bytes *json, uint8_t format)
{
    json_t *e = json_loadb((const char *)json->data, json->len, 0, NULL);
    const json_t *changes = json_object_get(e, "changes");
    if (e == NULL) {
        out->error = WEIR_ENOMEM;
        return;
    }
    put_event(out, e, format);
    for (size_t i = 0; i < json_array_size(changes); i++) {
        put_event(out, json_array_get(changes, i), format);
    }
    json_decref(e);
}
