/* What moderators look up: bans, held messages, the log, filters, and a user's card. */
#include "nodes/chat/command.h"
#include "nodes/chat/policy.h"
#include "views/follows/follows.h"

#define PAGE_BYTES (CHAT_OUT_MAX / 8)

struct page {
    struct views *views;
    const char *owner;
    struct bytes json;
    unsigned left;
    size_t start;
};

static struct page page_begin(struct conn *c, const struct request *r)
{
    struct sub *sub = conn_sub(c, r->room);
    if (sub != NULL && r->command->level >= VIEW_RULES_6) {
        sub->moderating = true;
    }
    return (struct page){.views = c->chat->views,
                         .owner = r->channel.owner,
                         .json = answer_begin(r->command->name, r->room, r->nonce)};
}

/* Leaves the object open for more members. */
static void item_begin(struct page *p, const struct chat_item *item)
{
    json_put_comma(&p->json);
    chat_stored_put(&p->json, p->views, item, p->owner);
    p->json.len -= bytes_error(&p->json) == 0;
}

static void put_ban(struct bytes *out, const struct chat_ban *ban)
{
    bytes_printf(out, "{\"user\":");
    json_put_string(out, ban->user);
    json_put_member(out, "by", ban->by);
    json_put_member(out, "reason", ban->reason);
    json_put_number(out, "time", ban->at_ms);
    json_put_number(out, "until", ban->until_ms);
    bytes_put_u8(out, '}');
}

static int list_ban(void *out, const struct chat_ban *ban)
{
    json_put_comma(out);
    put_ban(out, ban);
    return 0;
}

static void do_bans(struct conn *c, struct request *r)
{
    int64_t limit;
    char next[NAME_LEN_MAX + 1] = "";
    const char *after = request_text(r, "after");
    if (after == NULL || (after[0] != '\0' && !name_valid(after)) ||
        !request_number(r, "limit", CHAT_HISTORY_MAX, &limit)) {
        request_wrong(c, r);
        return;
    }
    struct page p = page_begin(c, r);
    bytes_printf(&p.json, ",\"items\":[");
    int rc = chat_bans_after(p.views, r->room, env_wall_ms(c->chat->env), after, (unsigned)limit,
                             list_ban, &p.json, next);
    bytes_put_u8(&p.json, ']');
    json_put_member(&p.json, "next", next);
    request_answer(c, r, &p.json, rc);
}

static int list_action(void *data, int64_t offset, const Weir__ChatAction *a)
{
    struct page *p = data;
    if (p->left-- == 0 || p->json.len - p->start > PAGE_BYTES) {
        return 1;
    }
    item_begin(p, &(struct chat_item){.offset = offset, .append_ms = a->time, .record = a->record});
    if (a->record->body_case == CHAT_BODY(MESSAGE)) {
        members_put(&p->json, "hold hold_detail", chat_body(a->record));
    } else {
        members_put(&p->json, "undone_by", &a->base);
    }
    bytes_put_u8(&p->json, '}');
    return 0;
}

/* Completes the answer with `items` and `more`. */
static void send_actions(struct conn *c, const struct request *r, struct page *p,
                         enum chat_list list, const char *user)
{
    struct chat_listing listing = {list, r->room, user, 0, list_action, p};
    int64_t limit;
    if (!request_number(r, "before", INT64_MAX, &listing.before) ||
        !request_number(r, "limit", 50, &limit)) {
        bytes_close(&p->json);
        conn_error(c, "bad_request", r->nonce, "before must be an offset, limit 1 to 100");
        return;
    }
    p->left = (unsigned)limit;
    p->start = p->json.len;
    bytes_printf(&p->json, ",\"items\":[");
    int rc = chat_list(p->views, &listing);
    bytes_printf(&p->json, "],\"more\":%s", rc > 0 ? "true" : "false");
    request_answer(c, r, &p->json, rc);
}

static void do_held(struct conn *c, struct request *r)
{
    struct page p = page_begin(c, r);
    send_actions(c, r, &p, CHAT_HELD, "");
}

static void do_log(struct conn *c, struct request *r)
{
    struct page p = page_begin(c, r);
    send_actions(c, r, &p, CHAT_LOG, "");
}

static void do_filters(struct conn *c, struct request *r)
{
    const struct gate_policy *policy = NULL;
    struct page p = page_begin(c, r);
    int rc = policy_get(c->chat, r->room, &policy);
    bytes_printf(&p.json, ",\"items\":[");
    for (size_t i = 0; rc == 0 && i < policy->stored->n_entries; i++) {
        if (policy->stored->entries[i]->body_case != CHAT_BODY(EMOTE)) {
            item_begin(&p, &(struct chat_item){.offset = -1, .record = policy->stored->entries[i]});
            bytes_put_u8(&p.json, '}');
        }
    }
    bytes_put_u8(&p.json, ']');
    request_answer(c, r, &p.json, rc);
}

/* Moderators can read what one of them has deleted. */
static int list_message(void *data, const struct chat_item *item)
{
    struct page *p = data;
    item_begin(p, item);
    if (item->deleted_by != NULL && !chat_withdrawn(item) &&
        chat_field(item->record, "text")[0] != '\0' && !chat_author_is_hidden(p->views, item)) {
        json_put_member(&p->json, "deleted_text", chat_field(item->record, "text"));
    }
    bytes_put_u8(&p->json, '}');
    return 0;
}

static void do_card(struct conn *c, struct request *r)
{
    const char *name = request_text(r, "user");
    struct account_user user = {0};
    struct chat_ban ban;
    enum account_role role = ACCOUNT_NONE;
    char other[NAME_LEN_MAX + 1];
    int64_t follows_ms = 0, now_ms = env_wall_ms(c->chat->env);
    if (name == NULL || !name_valid(name)) {
        request_wrong(c, r);
        return;
    }
    struct page p = page_begin(c, r);
    (void)accounts_role(p.views, r->room, name, &role);
    (void)chat_banned_look_alike(p.views, r->room, name, now_ms, other);
    json_put_member(&p.json, "user", name);
    json_put_member(&p.json, "role", account_role_name(role));
    json_put_member(&p.json, "looks_like", other);
    json_put_number(&p.json, "created",
                    accounts_user(p.views, name, &user) == 0 ? user.created_ms : 0);
    (void)follows_since(p.views, FOLLOWS_OF_CHANNEL, r->room, name, &follows_ms);
    json_put_number(&p.json, "follows", follows_ms);
    if (chat_ban_of(p.views, r->room, name, now_ms, &ban) == 0) {
        bytes_printf(&p.json, ",\"ban\":");
        put_ban(&p.json, &ban);
    }
    bytes_printf(&p.json, ",\"messages\":[");
    int rc = chat_messages_of(p.views, r->room, name, list_message, &p);
    bytes_put_u8(&p.json, ']');
    if (rc == 0) {
        send_actions(c, r, &p, CHAT_LOG, name);
    } else {
        request_answer(c, r, &p.json, rc);
    }
}

const struct command commands_lists[] = {
    {"bans", NEEDS_MODERATOR | WRITES_NOTHING, do_bans,
     .takes = IN_ROOM(OPTIONAL("after", STRING),
                      OPTIONAL("limit", INTEGER, .min = 1, .max = CHAT_HISTORY_MAX)),
     .returns = "Bans", .about = "Lists the banned users by name.",
     .usage = "after must be a user name, limit 1 to 100"},
    {"held", NEEDS_MODERATOR | NEEDS_TIME | WRITES_NOTHING, do_held, .level = VIEW_RULES_6,
     .takes = IN_ROOM(PAGE_FIELDS), .returns = "Held",
     .about = "Lists the messages that wait for a review, newest first."},
    {"log", NEEDS_MODERATOR | NEEDS_TIME | WRITES_NOTHING, do_log, .level = VIEW_RULES_6,
     .takes = IN_ROOM(PAGE_FIELDS), .returns = "Log",
     .about = "Lists the moderators' actions, newest first."},
    {"filters", NEEDS_MODERATOR | NEEDS_TIME | WRITES_NOTHING, do_filters, .level = VIEW_RULES_6,
     .takes = ONLY_ROOM, .returns = "Filters", .about = "Lists the room's filters and ban lists."},
    {"card", NEEDS_MODERATOR | NEEDS_TIME | WRITES_NOTHING, do_card, VIEW_RULES_6,
     .takes = IN_ROOM(USER_FIELD, PAGE_FIELDS), .returns = "Card",
     .about = "Shows a user's standing, newest messages, and the actions against that user.",
     .usage = "user must be a user name"},
    {0},
};
