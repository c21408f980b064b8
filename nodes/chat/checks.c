#include "nodes/chat/checks.h"

#include <stdlib.h>

#include "base/system/map_key.h"
#include "nodes/services/admission/watcher.h"
#include "nodes/site/audience/standing.h"
#include "nodes/site/channel_settings.h"
#include "proto/accounts.pb-c.h"
#include "proto/lifecycle.pb-c.h"
#include "views/accounts/private.h"
#include "views/accounts/private_complete.h"
#include "views/follows/follows.h"

#define CHAT_OFF_SETTING "chat_off"
#define MEMBERSHIPS_MAX  64 /* of a sender; further ones replace the oldest */
#define NOT_READ         (-1)

/* An open channel. */
struct checked_channel {
    struct map_link link;
    struct request_channel channel;
    bool is_public;
    bool knows_chat_off, is_chat_off;
};

/* Of a user without a role in the channel. A role depends on bans and on their ends. */
struct membership {
    const struct checked_channel *channel;
    int64_t follows_ms; /* NOT_READ until a message needs it: most viewers only claim points */
};

struct sender {
    struct map_link link;
    const struct conn *conn;
    struct membership *memberships;
    uint8_t n_memberships, oldest;
    bool has_color;
    char color[PERSON_COLOR_SIZE];
    struct account_identity identity;
};

/* --- Forgetting --- */

static void sender_free(struct checks *checks, struct sender *s)
{
    map_remove(&checks->senders, &s->link);
    free(s->memberships);
    free(s);
}

/* Senders point to channels, so channels end only here. */
static void forget_all(struct checks *checks)
{
    MAP_FOREACH(it, &checks->senders)
    {
        sender_free(checks, container_of(it, struct sender, link));
    }
    MAP_FOREACH(it, &checks->channels)
    {
        map_remove(&checks->channels, it);
        free(container_of(it, struct checked_channel, link));
    }
}

static void forget_after_reset(struct chat *chat)
{
    uint64_t resets = views_resets(chat->views, VIEW_ACCOUNTS) +
                      views_resets(chat->views, VIEW_PRIVATE) +
                      views_resets(chat->views, VIEW_LIFECYCLE);
    if (resets != chat->checks.resets) {
        chat->checks.resets = resets;
        forget_all(&chat->checks);
    }
}

static struct sender *sender_of(const struct conn *c)
{
    return MAP_GET_KEY(&c->chat->checks.senders, c, struct sender, conn);
}

void checks_forget(struct conn *c)
{
    struct sender *s = sender_of(c);
    if (s != NULL) {
        sender_free(&c->chat->checks, s);
    }
}

/* By the hash alone, to include connections that have lost their user but still have its token. */
static void forget_user(struct chat *chat, const char *name, size_t len)
{
    MAP_FIND(it, &chat->users, map_hash(name, len))
    {
        checks_forget(container_of(it, struct conn, link));
    }
}

/* The one user whose checks a record can change. "": none. NULL: it may change any check, which is
 * also the safe answer for a new kind of record. */
static const char *affected_user(const Weir__AccountsRecord *m)
{
    switch (m->body_case) {
    case WEIR__ACCOUNTS_RECORD__BODY_USER_CREATE:
    case WEIR__ACCOUNTS_RECORD__BODY_CHANNEL_CREATE:
    case WEIR__ACCOUNTS_RECORD__BODY_CHANNEL_UPDATE:
    case WEIR__ACCOUNTS_RECORD__BODY_EVENT_TITLE:
    case WEIR__ACCOUNTS_RECORD__BODY_STREAM_KEY_SET:
    case WEIR__ACCOUNTS_RECORD__BODY_ADDRESS_CLAIM:
    case WEIR__ACCOUNTS_RECORD__BODY_CACHE_PURGE:
    case WEIR__ACCOUNTS_RECORD__BODY_SUBSCRIPTION_INDEXED:
    case WEIR__ACCOUNTS_RECORD__BODY_FOLLOWS_DROP:
        return "";
    case WEIR__ACCOUNTS_RECORD__BODY_TOKEN_ISSUE: /* it may replace the oldest log-in */
        return m->token_issue->user;
    case WEIR__ACCOUNTS_RECORD__BODY_TOKEN_REVOKE:
        return m->token_revoke->user;
    case WEIR__ACCOUNTS_RECORD__BODY_SESSIONS_END:
        return m->sessions_end->user;
    case WEIR__ACCOUNTS_RECORD__BODY_SSO_STATE:
        return m->sso_state->user;
    case WEIR__ACCOUNTS_RECORD__BODY_ROLE_SET:
        return m->role_set->user;
    case WEIR__ACCOUNTS_RECORD__BODY_FOLLOW_SET:
        return m->follow_set->user;
    default:
        return NULL;
    }
}

static void on_account(void *data, const struct view_event *event)
{
    struct chat *chat = data;
    if (event->verdict != VERDICT_OK || event->record == NULL) {
        return;
    }
    const char *user = affected_user(event->record);
    if (user != NULL) {
        forget_user(chat, user, strlen(user));
    } else {
        forget_all(&chat->checks);
    }
}

/* `name` is that of a setting's record: CHANNEL.SETTING. */
static void forget_setting(struct checks *checks, const char *name)
{
    size_t len = strcspn(name, ".");
    MAP_FIND(it, &checks->channels, map_hash(name, len))
    {
        container_of(it, struct checked_channel, link)->knows_chat_off = false;
    }
}

static void on_private_skipped(void *data, enum view_topic topic, uint32_t partition)
{
    struct chat *chat = data;
    (void)topic;
    (void)partition;
    forget_all(&chat->checks);
}

static void on_private(void *data, const struct view_event *event)
{
    const Weir__PrivateRecord *r = event->record;
    if (r != NULL && r->body_case == PRIVATE_BODY(CHATTER)) {
        forget_user(data, r->name, strcspn(r->name, ".")); /* see account_private_name */
    }
    if (r != NULL && r->body_case == PRIVATE_BODY(SETTING)) {
        forget_setting(&((struct chat *)data)->checks, r->name);
    }
}

static void on_lifecycle(void *data, const struct view_event *event)
{
    const Weir__LifecycleRecord *r = event->record;
    if (event->verdict == VERDICT_OK &&
        r->body_case == WEIR__LIFECYCLE_RECORD__BODY_FOLLOWER_CHANGE) {
        forget_user(data, r->follower_change->user, strlen(r->follower_change->user));
    }
}

void checks_start(struct chat *chat)
{
    chat->checks.accounts = (struct view_listener){.data = chat, .event = on_account};
    chat->checks.preferences =
        (struct view_listener){.data = chat, .event = on_private, .skipped = on_private_skipped};
    chat->checks.follows = (struct view_listener){.data = chat, .event = on_lifecycle};
    views_listen(chat->views, VIEW_LIFECYCLE, &chat->checks.follows);
    views_listen(chat->views, VIEW_ACCOUNTS, &chat->checks.accounts);
    views_listen(chat->views, VIEW_PRIVATE, &chat->checks.preferences);
}

void checks_stop(struct chat *chat)
{
    views_unlisten(&chat->checks.accounts);
    views_unlisten(&chat->checks.preferences);
    views_unlisten(&chat->checks.follows);
    forget_all(&chat->checks);
}

/* --- Channels --- */

static struct checked_channel *channel_of(struct chat *chat, const char *name)
{
    return MAP_GET(&chat->checks.channels, name, struct checked_channel, channel.name);
}

static void keep_channel(struct chat *chat, const struct request_channel *channel)
{
    struct account_user owner;
    /* A channel also counts as open while its owner can't be read. */
    if (chat->stopping || accounts_user(chat->views, channel->owner, &owner) != 0 ||
        owner.suspended) {
        return;
    }
    struct checked_channel *kept = malloc(sizeof(*kept));
    if (kept != NULL) {
        *kept = (struct checked_channel){.channel = *channel};
        kept->is_public = !watch_broadcast_is_protected(chat->views, channel->name, WATCH_LIVE);
        map_add(&chat->checks.channels, &kept->link, map_hash_text(channel->name));
    }
}

int checks_channel(struct chat *chat, const char *name, struct request_channel *ret_channel)
{
    forget_after_reset(chat);
    const struct checked_channel *kept = channel_of(chat, name);
    if (kept != NULL) {
        *ret_channel = kept->channel;
        return 0;
    }
    struct account_channel stored;
    int rc = accounts_channel(chat->views, name, &stored);
    if (rc != 0) {
        return rc;
    }
    memcpy(ret_channel->name, stored.name, sizeof(stored.name));
    memcpy(ret_channel->owner, stored.owner, sizeof(stored.owner));
    ret_channel->is_open = accounts_channel_state(chat->views, &stored) == ACCOUNT_ACTIVE;
    if (ret_channel->is_open) {
        keep_channel(chat, ret_channel);
    }
    return 0;
}

bool checks_is_public(struct chat *chat, const char *name)
{
    forget_after_reset(chat);
    const struct checked_channel *kept = channel_of(chat, name);
    return kept != NULL && kept->is_public;
}

bool checks_chat_is_off(struct chat *chat, const char *name)
{
    forget_after_reset(chat);
    struct checked_channel *kept = channel_of(chat, name);
    if (kept != NULL && kept->knows_chat_off) {
        return kept->is_chat_off;
    }
    const struct channel_setting *setting = channel_setting_find(CHAT_OFF_SETTING);
    if (!private_is_complete(chat->views) || !channel_setting_ready(chat->node, setting)) {
        return false; /* other channels' chats must not wait for the view */
    }
    struct setting_value value;
    channel_setting_get(chat->node, setting, name, &value);
    const bool is_off = value.text[0] != '\0';
    if (kept != NULL) {
        kept->knows_chat_off = true;
        kept->is_chat_off = is_off;
    }
    return is_off;
}

/* --- Senders --- */

int checks_identity(struct conn *c, struct account_identity *ret_id)
{
    struct chat *chat = c->chat;
    forget_after_reset(chat);
    struct sender *s = sender_of(c);
    if (s != NULL) {
        if (s->identity.expires_ms != 0 && s->identity.expires_ms <= env_wall_ms(chat->env)) {
            return WEIR_EAUTH;
        }
        *ret_id = s->identity;
        return 0;
    }
    int rc = accounts_by_token(chat->views, c->token, ret_id);
    s = rc == 0 && !chat->stopping ? malloc(sizeof(*s)) : NULL;
    if (s != NULL) {
        *s = (struct sender){.conn = c, .identity = *ret_id};
        map_add(&chat->checks.senders, &s->link, conn_hash(c));
    }
    return rc;
}

static void keep_membership(struct sender *s, struct membership membership)
{
    if (s->n_memberships == MEMBERSHIPS_MAX) {
        s->memberships[s->oldest++ % MEMBERSHIPS_MAX] = membership;
        return;
    }
    struct membership *all = realloc(s->memberships, (s->n_memberships + 1u) * sizeof(*all));
    if (all != NULL) {
        all[s->n_memberships++] = membership;
        s->memberships = all;
    }
}

static struct membership *membership_of(struct sender *s, const struct checked_channel *channel)
{
    for (unsigned i = 0; s != NULL && i < s->n_memberships; i++) {
        if (s->memberships[i].channel == channel) {
            return &s->memberships[i];
        }
    }
    return NULL;
}

enum account_role checks_role(struct conn *c, const struct request *r)
{
    struct sender *s = sender_of(c);
    const struct checked_channel *channel = channel_of(c->chat, r->room);
    if (membership_of(s, channel) != NULL) {
        return ACCOUNT_NONE;
    }
    struct user_standing user;
    int rc = standing_of_user(c->chat->views, r->room, c->user, env_wall_ms(c->chat->env), &user);
    if (rc == 0 && user.given_role == ACCOUNT_NONE && s != NULL && channel != NULL) {
        keep_membership(s, (struct membership){.channel = channel, .follows_ms = NOT_READ});
    }
    return access_role(&user);
}

int64_t checks_follows_ms(struct conn *c, const struct request *r)
{
    struct membership *kept = membership_of(sender_of(c), channel_of(c->chat, r->room));
    if (kept != NULL && kept->follows_ms != NOT_READ) {
        return kept->follows_ms;
    }
    int64_t follows_ms = 0;
    int rc = follows_since(c->chat->views, FOLLOWS_OF_CHANNEL, r->room, c->user, &follows_ms);
    if (kept != NULL && (rc == 0 || rc == WEIR_ENOTFOUND)) {
        kept->follows_ms = follows_ms;
    }
    return follows_ms;
}

void checks_color(struct conn *c, const struct request *r, char ret_color[PERSON_COLOR_SIZE])
{
    struct sender *s = sender_of(c);
    if (s == NULL) {
        (void)person_color(c->chat->views, &r->identity.user, ret_color);
        return;
    }
    if (!s->has_color) {
        s->has_color = person_color(c->chat->views, &r->identity.user, s->color) == 0;
    }
    memcpy(ret_color, s->color, PERSON_COLOR_SIZE);
}
