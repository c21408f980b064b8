/* Requests that change what a room shows or allows. */
#include <stdio.h>

#include "nodes/chat/command.h"
#include "nodes/chat/earlier.h"
#include "nodes/chat/other_room.h"
#include "nodes/runtime/json/duration.h"
#include "nodes/site/gate/filter.h"
#include "nodes/site/gate/text.h"

#define NO_MESSAGE "there is no such message in this room, or it is too old"

/* True when the current ban ends later than this one would. The client then got an error. */
static bool refuse_shorter_ban(struct conn *c, const char *room, const char *user, uint32_t seconds,
                               const char *nonce)
{
    const struct chat *chat = c->chat;
    struct chat_ban ban;
    int64_t now_ms = env_wall_ms(chat->env);
    now_ms = now_ms > chat->log_ms ? now_ms : chat->log_ms; /* a clock may be behind the log's */
    if (seconds == 0 || chat_ban_of(chat->views, room, user, now_ms, &ban) != 0 ||
        (ban.until_ms != 0 && ban.until_ms <= now_ms + (int64_t)seconds * 1000)) {
        return false;
    }
    conn_error_wait(c, "already_banned", nonce, ban.until_ms == 0 ? 0 : ban.until_ms - now_ms,
                    "%s is banned %s; to shorten it, unban first", user,
                    ban.until_ms == 0 ? "permanently" : "for longer already");
    return true;
}

/* Bots ban known spammers before they sign up. False: the client got an error. */
static bool check_account(struct conn *c, struct request *r, const char *name)
{
    struct account_user user;
    return !request_flag(r, "must_exist", false) ||
           request_read(c, r, accounts_user(c->chat->views, name, &user));
}

/* False: the ban would be permanent, against what the client may have meant. It got an error. */
static bool check_duration(struct conn *c, const struct request *r)
{
    static const char *const known[] = {"type", "nonce", "room", "user", "reason", NULL};
    const char *name = r->draft.ban.seconds == 0 ? duration_find(r->json, known) : NULL;
    if (name != NULL) {
        conn_error(c, "bad_request", r->nonce,
                   "%s: this field would be ignored; give a timeout in `seconds`, or remove the "
                   "field for a permanent ban",
                   name);
    }
    return name == NULL;
}

static void do_ban(struct conn *c, struct request *r)
{
    const Weir__ChatBan *m = &r->draft.ban;
    if (!name_valid(m->user) || !request_fits(r, "seconds") || !request_fits(r, "reason") ||
        (m->reason[0] != '\0' && text_fault(m->reason) != NULL)) {
        request_wrong(c, r);
    } else if (strcmp(m->user, r->channel.owner) == 0) {
        conn_error(c, "forbidden", r->nonce, "the owner cannot be banned");
    } else if (check_duration(c, r) && check_account(c, r, m->user) &&
               request_outranks(c, r, m->user) &&
               !refuse_shorter_ban(c, r->room, m->user, m->seconds, r->nonce)) {
        request_submit(c, r);
    }
}

static void do_unban(struct conn *c, struct request *r)
{
    struct chat_ban ban;
    if (request_flag(r, "timeout", false) &&
        chat_ban_of(c->chat->views, r->room, r->draft.unban.user, INT64_MAX, &ban) == 0) {
        conn_error(c, "already_banned", r->nonce, "%s is banned permanently; use unban", ban.user);
    } else if (name_valid(r->draft.unban.user)) {
        request_submit(c, r);
    } else {
        request_wrong(c, r);
    }
}

static void do_slow(struct conn *c, struct request *r)
{
    if (request_fits(r, "seconds")) {
        request_submit(c, r);
    } else {
        request_wrong(c, r);
    }
}

static void do_set(struct conn *c, struct request *r)
{
    const char *name = request_text(r, "setting");
    uint32_t value = r->draft.set.value,
             setting = name == NULL ? CHAT_SETTINGS : chat_setting_find(name);
    r->draft.set.setting = setting;
    if (setting == CHAT_SLOW) {
        chat_draft(&r->draft, r->room, CHAT_BODY(SLOW));
        r->draft.slow.seconds = value;
        r->draft.slow.by = c->user;
    }
    if (setting == CHAT_SETTINGS) {
        request_wrong(c, r);
    } else if (value > chat_setting_infos[setting].max) {
        conn_error(c, "bad_request", r->nonce, "value must be 0 (off) to %u",
                   chat_setting_infos[setting].max);
    } else if (request_level(c, r, chat_setting_infos[setting].level)) {
        request_submit(c, r);
    }
}

static int is_by(void *user, const struct chat_item *item)
{
    const Weir__ChatRecord *r = item->record;
    return r->body_case == CHAT_BODY(MESSAGE) && strcmp(r->message->user, user) == 0;
}

static void do_delete(struct conn *c, struct request *r)
{
    int64_t offset = r->draft.delete_.offset;
    if (r->role < ACCOUNT_MODERATOR &&
        chat_at(c->chat->views, r->room, offset, is_by, c->user) != 1) {
        request_refuse(c, r, VERDICT_FENCED, 0);
    } else if (offset < 0) {
        request_wrong(c, r);
    } else {
        request_submit(c, r);
    }
}

static int take_deleted(void *text, const struct chat_item *item)
{
    (void)snprintf(text, CHAT_TEXT_MAX + 1, "%s", chat_field(item->record, "text"));
    return item->deleted_by != NULL;
}

static void do_restore(struct conn *c, struct request *r)
{
    char text[CHAT_TEXT_MAX + 1];
    int rc = chat_at(c->chat->views, r->room, r->draft.restore.offset, take_deleted, text);
    if (request_read(c, r, rc == 0 ? WEIR_ENOTFOUND : rc)) {
        r->draft.restore.text = text;
        request_submit(c, r);
    }
}

static int is_before(void *until_ms, const struct chat_item *item)
{
    return item->append_ms < *(const int64_t *)until_ms;
}

/* Nobody would see the pin of a message that was written for an earlier audience. */
static void do_pin(struct conn *c, struct request *r)
{
    int64_t until_ms = earlier_until_ms(c->chat->views, r->room);
    int64_t target = r->draft.pin.target;
    if (target >= 0 && chat_at(c->chat->views, r->room, target, is_before, &until_ms) == 1) {
        request_refuse(c, r, VERDICT_NOT_FOUND, 0);
    } else {
        request_submit(c, r);
    }
}

static void do_purge(struct conn *c, struct request *r)
{
    const char *user = r->draft.purge.user;
    bool own = strcmp(user, c->user) == 0;
    if (!own && r->role < ACCOUNT_MODERATOR) {
        request_refuse(c, r, VERDICT_FENCED, 0);
    } else if (!name_valid(user)) {
        request_wrong(c, r);
    } else if (own || request_outranks(c, r, user)) {
        request_submit(c, r);
    }
}

static void do_filter(struct conn *c, struct request *r)
{
    struct filter *filter = NULL;
    bool removes = strcmp(r->draft.filter.action, "off") == 0;
    if (removes || request_filter(c, r, &filter)) {
        request_submit(c, r);
    }
    filter_free(filter);
}

bool request_filter(struct conn *c, const struct request *r, struct filter **ret_filter)
{
    struct error err = {0};
    if (!chat_filter_valid(&r->draft.filter)) {
        request_wrong(c, r);
        return false;
    }
    int rc = filter_check_cost(&r->draft.filter, &err);
    rc = rc == 0 ? filter_new(&r->draft.filter, ret_filter, &err) : rc;
    if (rc == WEIR_EINVAL) {
        conn_error(c, "bad_request", r->nonce, "%s", err.text);
        return false;
    }
    return request_read(c, r, rc);
}

static void do_ban_list(struct conn *c, struct request *r)
{
    const Weir__ChatBanList *m = &r->draft.ban_list;
    struct other_room other = {.shares_bans = true};
    int rc = 0;
    if (m->on || !name_valid(m->channel)) {
        rc = other_room_read(c, r, m->channel, c->user, &other);
    }
    if (rc != SOURCE_WAITS && request_read(c, r, other.shares_bans ? rc : WEIR_ENOTFOUND)) {
        request_submit(c, r);
    }
}

/* An undo is final, so moderators of equal rank can't undo each other's work. */
static void do_undo(struct conn *c, struct request *r)
{
    const Weir__ChatUndo *m = &r->draft.undo;
    if (m->target == 0 && !request_has(r, "from")) {
        request_wrong(c, r);
    } else if (strcmp(m->moderator, c->user) == 0 || request_outranks(c, r, m->moderator)) {
        request_submit(c, r);
    }
}

#define X(id, number, name, max, level) name,
static const char *const setting_names[] = {CHAT_SETTING_MAP(X)};
#undef X

const struct command commands_moderation[] = {
    {"ban", NEEDS_MODERATOR, do_ban, VIEW_RULES_1, CHAT_BODY(BAN),
     .takes =
         IN_ROOM(USER_FIELD, OPTIONAL("seconds", INTEGER, .max = CHAT_BAN_SECONDS_MAX),
                 OPTIONAL("reason", STRING, .max = CHAT_REASON_MAX), OPTIONAL("must_exist", FLAG)),
     .about = "Bans a user, permanently or for a time. The room gets `ban`.",
     .usage = "user must be a user name, seconds 0 (permanent) to 31622400, reason text of at most "
              "500 bytes",
     .not_found = "there is no such user",
     .exists = "this user is banned for longer already; to shorten it, unban first"},
    {"unban", NEEDS_MODERATOR, do_unban, VIEW_RULES_1, CHAT_BODY(UNBAN),
     .takes = IN_ROOM(USER_FIELD, OPTIONAL("timeout", FLAG)),
     .about = "Ends a ban or a timeout. The room gets `unban`.",
     .usage = "user must be a user name", .not_found = "this user is not banned"},
    {"slow", NEEDS_MODERATOR, do_slow, VIEW_RULES_1, CHAT_BODY(SLOW),
     .takes = IN_ROOM(REQUIRED("seconds", INTEGER, .max = CHAT_SLOW_SECONDS_MAX)),
     .about = "Sets slow mode. The room gets `slow`.", .usage = "seconds must be 0 (off) to 3600"},
    {"set", NEEDS_MODERATOR, do_set, VIEW_RULES_1, CHAT_BODY(SET),
     .takes = IN_ROOM(REQUIRED("setting", STRING, ONE_IN(setting_names), DEFERRED),
                      REQUIRED("value", INTEGER)),
     .about = "Changes a setting. The room gets `setting`, or `slow` for slow mode.",
     .usage = "setting must be one of the settings in `joined`, value a whole number"},
    {"delete", NEEDS_MEMBER | NEEDS_PACE, do_delete, VIEW_RULES_1, CHAT_BODY(DELETE),
     .takes = IN_ROOM(REQUIRED("offset", INTEGER, LONG_INTEGER)),
     .about = "Deletes one's own message; moderators may delete any. The room gets `deleted`.",
     .usage = "offset must be that of a message", .exists = "this message has been deleted already",
     .not_found = NO_MESSAGE, .fenced = "only moderators may delete the messages of others"},
    {"restore", NEEDS_MODERATOR, do_restore, VIEW_RULES_2, CHAT_BODY(RESTORE),
     .takes = IN_ROOM(REQUIRED("offset", INTEGER, LONG_INTEGER)),
     .about = "Restores a deleted message. The room gets `restored`.",
     .usage = "offset must be that of a deleted message", .exists = "this message is not deleted",
     .not_found = "there is no deleted message at this offset, or its text has expired",
     .fenced = "its author has deleted this message"},
    {"purge", NEEDS_MEMBER | NEEDS_PACE, do_purge, VIEW_RULES_6, CHAT_BODY(PURGE),
     .takes = IN_ROOM(USER_FIELD),
     .about = "Deletes one's own messages; moderators may name others. The room gets `purged`.",
     .usage = "user must be a user name", .not_found = "this user has no messages here",
     .fenced = "only moderators may delete the messages of others"},
    {"clear", NEEDS_MODERATOR | NEEDS_PACE, NULL, VIEW_RULES_6, CHAT_BODY(PURGE),
     .takes = ONLY_ROOM,
     .about = "Deletes all messages. The room gets `purged` with an empty `user`."},
    {"pin", NEEDS_MODERATOR, do_pin, VIEW_RULES_6, CHAT_BODY(PIN),
     .takes = IN_ROOM(REQUIRED("target", INTEGER, .min = -1, LONG_INTEGER)),
     .about = "Pins a message, or removes the pin. The room gets `pin`.",
     .usage = "target must be the offset of a message, or -1", .not_found = NO_MESSAGE},
    {"review", NEEDS_MODERATOR, NULL, VIEW_RULES_6, CHAT_BODY(REVIEW),
     .takes = IN_ROOM(REQUIRED("target", INTEGER, LONG_INTEGER), REQUIRED("allow", FLAG)),
     .about = "Allows or rejects a held message. Its author gets `reviewed`.",
     .usage = "target must be the offset of a held message, allow true or false",
     .not_found = "this message is no longer held", .fenced = "its author is banned; unban first"},
    {"filter", NEEDS_MODERATOR | NEEDS_TIME, do_filter, VIEW_RULES_6, CHAT_BODY(FILTER),
     .takes = IN_ROOM(FILTER_FIELDS, REQUIRED("action", STRING, ONE_OF("hold", "block", "off"))),
     .about = "Adds, replaces or removes the filter with this pattern.",
     .usage = "expected a pattern and up to 10 exceptions of at most 200 bytes, and action: hold, "
              "block or off",
     .limit = "a room can have 200 word filters and 20 patterns"},
    {"ban_list", NEEDS_MODERATOR, do_ban_list, VIEW_RULES_6, CHAT_BODY(BAN_LIST),
     .takes = IN_ROOM(REQUIRED("channel", STRING), REQUIRED("on", FLAG)),
     .about = "Applies another channel's permanent bans, or ends that. A room can apply 10 lists.",
     .usage = "channel must be another channel, on true or false",
     .not_found = "this channel does not share its bans", .limit = "a room can apply 10 ban lists"},
    {"undo", NEEDS_MODERATOR, do_undo, VIEW_RULES_6, CHAT_BODY(UNDO),
     .takes =
         IN_ROOM(REQUIRED("moderator", STRING), OPTIONAL("target", INTEGER, LONG_INTEGER),
                 OPTIONAL("from", INTEGER, LONG_INTEGER), OPTIONAL("to", INTEGER, LONG_INTEGER)),
     .about =
         "Reverses one action, or a moderator's actions in a time range. The room gets `undone`.",
     .usage = "expected moderator, and target: an offset, or from and to: times in ms",
     .not_found = "there is nothing to undo"},
    {0},
};
