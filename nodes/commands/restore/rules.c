#include "nodes/commands/restore/rules.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "nodes/commands/restore/audiences.h"
#include "nodes/commands/restore/removals.h"
#include "nodes/commands/restore/stage.h"
#include "proto/accounts.pb-c.h"
#include "views/accounts/accounts.h"
#include "views/accounts/groups.h"
#include "views/accounts/private.h"
#include "views/accounts/sso.h"
#include "views/chat/chat.h"
#include "views/chat/room.h"
#include "views/follows/follows.h"
#include "views/origin/origin.h"
#include "views/record.h"
#include "views/recording/recording.h"

#define ID_SIZE 17

void restore_facts_close(struct restore_facts *facts)
{
    names_close(&facts->later_users);
    names_close(&facts->later_channels);
    names_close(&facts->narrower_channels);
    names_close(&facts->exempt);
    names_close(&facts->undeleted_users);
    names_close(&facts->deleters);
    names_close(&facts->closed_channels);
    names_close(&facts->undeleted_channels);
    names_close(&facts->undeleted_recordings);
}

static int keep_if(bool condition)
{
    return condition ? RESTORE_KEEP : RESTORE_UNDO;
}

/* For the result of a query of the state at T. */
static int keep_if_found(int rc, bool condition)
{
    if (rc != 0 && rc != WEIR_ENOTFOUND) {
        return rc;
    }
    return keep_if(rc == 0 && condition);
}

bool restore_exempts(const struct later_record *l, const char *name)
{
    struct named *found = names_get(&l->facts->exempt, name);
    if (found != NULL) {
        found->number = 1;
    }
    return found != NULL;
}

int restore_keep_rewritten(const struct later_record *l, const ProtobufCMessage *body)
{
    char key[RECORD_KEY_MAX];
    const char *name = "";
    if (l->event->topic == VIEW_LIFECYCLE) {
        name = ((const Weir__LifecycleRecord *)l->event->record)->channel;
    } else if (l->event->topic == VIEW_PRIVATE) {
        name = ((const Weir__PrivateRecord *)l->event->record)->name;
    }
    record_pack(l->event->topic, name, body, l->rewritten, key);
    return bytes_error(l->rewritten) != 0 ? bytes_error(l->rewritten) : RESTORE_KEEP;
}

int restore_keep_and_fold(const struct later_record *l, const ProtobufCMessage *body)
{
    assert(l->event->topic == VIEW_ACCOUNTS || l->event->topic == VIEW_PRIVATE);
    int rc = restore_keep_rewritten(l, body);
    if (rc < 0) {
        return rc;
    }
    const struct batch_record record = {.offset = LOG_OFFSET(l->event->offset),
                                        .timestamp_ms = l->event->append_ms,
                                        .key_len = -1,
                                        .value = l->rewritten->data,
                                        .value_len = (int32_t)l->rewritten->len};
    rc = views_feed(l->then, l->event->topic, l->event->partition, &record, 1, NULL);
    return rc == 0 ? RESTORE_KEEP : rc;
}

static const char *id_text(uint64_t id, char ret_text[ID_SIZE])
{
    (void)snprintf(ret_text, ID_SIZE, "%016" PRIx64, id);
    return ret_text;
}

static bool is_undeleted_user(const struct later_record *l, const char *user)
{
    return names_have(&l->facts->undeleted_users, user);
}

static bool is_undeleted_channel(const struct later_record *l, const char *channel)
{
    return names_have(&l->facts->undeleted_channels, channel);
}

/* --- accounts --- */

/* The name stays taken: the restore deletes the account at its end. */
static int user_create(const struct later_record *l)
{
    const Weir__UserCreate *m = l->body;
    if (is_undeleted_user(l, m->name)) {
        struct account_user known;
        int rc = accounts_user(l->then, m->name, &known);
        if (rc != WEIR_ENOTFOUND) { /* somebody else has got the name meanwhile */
            return rc == 0 ? RESTORE_UNDO : rc;
        }
    }
    int rc = names_put(&l->facts->later_users, m->name, 0);
    return rc == 0 ? RESTORE_KEEP : rc;
}

/* Behind a gap, refused records come here too. They must not close an earlier channel. */
static int channel_create(const struct later_record *l)
{
    const Weir__ChannelCreate *m = l->body;
    struct account_channel known;
    int rc = accounts_channel(l->then, m->name, &known);
    if (rc != WEIR_ENOTFOUND) {
        return rc == 0 ? RESTORE_UNDO : rc;
    }
    rc = names_put(&l->facts->later_channels, m->name, 0);
    return rc == 0 ? RESTORE_KEEP : rc;
}

static int user_delete(const struct later_record *l)
{
    const Weir__UserDelete *m = l->body;
    return keep_if(!is_undeleted_user(l, m->user));
}

static int channel_close(const struct later_record *l)
{
    const Weir__ChannelClose *m = l->body;
    return keep_if(!is_undeleted_channel(l, m->name));
}

static int channel_trash(const struct later_record *l)
{
    const Weir__ChannelTrash *m = l->body;
    /* A later transfer needs the channel out of the trash. */
    return keep_if(m->step == WEIR__CHANNEL_TRASH__STEP__RESTORE ||
                   !is_undeleted_channel(l, m->name));
}

/* A deletion begins with a key that nobody knows. */
static int stream_key(const struct later_record *l)
{
    const Weir__StreamKeySet *m = l->body;
    const struct named *closed = names_get(&l->facts->closed_channels, m->channel);
    return keep_if(!is_undeleted_channel(l, m->channel) || closed->number != l->event->offset);
}

static int role_set(const struct later_record *l)
{
    const Weir__RoleSet *m = l->body;
    char deleter[NAMES_TEXT_MAX + 1];
    enum account_role role = ACCOUNT_NONE;
    enum account_role then = ACCOUNT_NONE;
    bool in_cluster = m->channel[0] == '\0';
    (void)account_role_parse(m->role, in_cluster, &role);
    (void)snprintf(deleter, sizeof(deleter), "%s %s", m->user, m->by);
    if (role == ACCOUNT_NONE) {
        return keep_if(!names_have(&l->facts->deleters, deleter));
    }
    int rc = in_cluster ? accounts_role(l->then, "", m->user, &then)
                        : accounts_channel_role(l->then, m->channel, m->user, &then);
    return keep_if_found(rc, role <= then);
}

static int follow_set(const struct later_record *l)
{
    const Weir__FollowSet *m = l->body;
    int64_t since_ms = 0;
    if (!m->follow) {
        return RESTORE_KEEP;
    }
    return keep_if_found(accounts_follow(l->then, m->user, m->channel, &since_ms), true);
}

static int suspension(const struct later_record *l)
{
    const Weir__Suspension *m = l->body;
    struct account_channel channel = {0};
    struct account_user user = {0};
    int rc = m->of_channel ? accounts_channel(l->then, m->name, &channel)
                           : accounts_user(l->then, m->name, &user);
    if (rc != 0 && rc != WEIR_ENOTFOUND) {
        return rc;
    }
    return keep_if(m->on || (!channel.suspended && !user.suspended));
}

static int keep_sso_if(const struct later_record *l, bool is_supported)
{
    l->facts->undoes_sso |= !is_supported;
    return keep_if(is_supported);
}

/* The provider's last word stands, like the grant. 0.5 has no locks. */
static int sso_state(const struct later_record *l)
{
    return keep_sso_if(l, views_rules(l->then, VIEW_ACCOUNTS, l->event->partition) >= SSO_RULES);
}

/* Older rules can't revoke an invitation, so a name that nobody can sign up with uses it. */
static int invite_revoke(const struct later_record *l)
{
    const Weir__InviteRevoke *m = l->body;
    Weir__InviteUse use = WEIR__INVITE_USE__INIT;
    if (views_rules(l->then, VIEW_ACCOUNTS, l->event->partition) >= GROUP_RULES) {
        return RESTORE_KEEP;
    }
    use.hash = m->hash;
    use.user = message_text("operator");
    return restore_keep_rewritten(l, &use.base);
}

static int group_delete(const struct later_record *l)
{
    const Weir__GroupDelete *m = l->body;
    struct account_group group;
    return keep_if_found(accounts_owned_group(l->then, m->owner, m->group, &group), true);
}

/* Removals stay. Of the added users, only those stay who were members at T. */
static int group_members(const struct later_record *l)
{
    const Weir__MembersChange *m = l->body;
    struct account_group group;
    int rc = accounts_owned_group(l->then, m->owner, m->group, &group);
    if (rc != 0 || m->change == WEIR__MEMBERS_CHANGE__CHANGE__REMOVE ||
        m->change == WEIR__MEMBERS_CHANGE__CHANGE__LEAVE) {
        return keep_if_found(rc, true);
    }
    char *users[GROUP_CHANGE_MAX];
    Weir__MembersChange kept = *m;
    kept.users = users;
    kept.n_users = 0;
    for (size_t i = 0; i < m->n_users && i < GROUP_CHANGE_MAX; i++) {
        int64_t added_ms = 0;
        rc = accounts_group_entry(l->then, &group, m->users[i], &added_ms);
        if (rc == 0) {
            users[kept.n_users++] = m->users[i];
        } else if (rc != WEIR_ENOTFOUND) {
            return rc;
        }
    }
    return restore_keep_rewritten(l, &kept.base);
}

/* A replaced key stays invalid. 0.4 has no keys. */
static int alerts_key(const struct later_record *l)
{
    return keep_if(views_rules(l->then, VIEW_ACCOUNTS, l->event->partition) >= VIEW_RULES_15);
}

/* Consents are those of the backup's end. 0.5 has none. */
static int tie_answer(const struct later_record *l)
{
    return keep_if(views_rules(l->then, VIEW_ACCOUNTS, l->event->partition) >= VIEW_RULES_16);
}

static int relay_trust(const struct later_record *l)
{
    const Weir__RelayTrust *m = l->body;
    return keep_if(!m->trusted);
}

static int reservation(const struct later_record *l)
{
    const Weir__Reservation *m = l->body;
    return keep_if(m->seconds == 0); /* it gives a place back */
}

/* --- lifecycle --- */

static const char *channel_of(const struct later_record *l)
{
    return ((const Weir__LifecycleRecord *)l->event->record)->channel;
}

/* The broadcast that ran at T gets no more video, but it ends when it did. */
static int session(const struct later_record *l)
{
    const struct lifecycle_outcome *outcome = l->event->outcome;
    const struct lifecycle_channel *live = lifecycle_live(l->then, channel_of(l));
    return keep_if(live != NULL && outcome != NULL && outcome->broadcast == live->broadcast.id);
}

/* The journal that was open at T would reject those records. It lacks its later parts now. */
static int journal_end(const struct later_record *l)
{
    Weir__JournalClose m = *(const Weir__JournalClose *)l->body;
    const struct lifecycle_channel *live = lifecycle_live(l->then, channel_of(l));
    if (live == NULL || !live->journal.is_open || live->worker_epoch != m.worker_epoch) {
        return RESTORE_UNDO;
    }
    m.version = live->journal.version;
    m.is_complete = false;
    return restore_keep_rewritten(l, &m.base);
}

/* Its files come back, but not its place in the lists. */
static int undelete_files(void *facts, uint64_t broadcast)
{
    struct names *recordings = &((struct restore_facts *)facts)->undeleted_recordings;
    char id[ID_SIZE];
    if (names_have(recordings, id_text(broadcast, id))) {
        return 0;
    }
    return names_put(recordings, id, UNDELETED_CLIP);
}

static int remove_recording(const struct later_record *l, uint64_t broadcast, int action)
{
    char id[ID_SIZE];
    bool by_id = restore_exempts(l, id_text(broadcast, id));
    if (restore_exempts(l, channel_of(l)) || by_id || is_undeleted_channel(l, channel_of(l))) {
        int rc = names_put(&l->facts->undeleted_recordings, id, UNDELETED_WHOLE);
        if (rc == 0) {
            rc = copies_of_origin(l->then, channel_of(l), broadcast, undelete_files, l->facts);
        }
        return rc == 0 ? RESTORE_UNDO : rc;
    }
    return action;
}

static int is_undeleted_origin(void *facts, const struct copy_origin *origin)
{
    const struct names *recordings = &((struct restore_facts *)facts)->undeleted_recordings;
    char id[ID_SIZE];
    const struct named *found = names_get(recordings, id_text(origin->broadcast, id));
    return found != NULL && found->number == UNDELETED_WHOLE;
}

/* Retention erases a rerun that a deletion has emptied, so it comes back with its origin. If there
 * was another reason, retention erases it again. */
static int broadcast_delete(const struct later_record *l)
{
    const Weir__BroadcastDelete *m = l->body;
    int rc = 0;
    if (m->has_expired && m->trash_offset == 0 && strcmp(m->by, "retention") == 0) {
        rc =
            origins_of_copy(l->then, channel_of(l), m->broadcast_id, is_undeleted_origin, l->facts);
    }
    if (rc < 0) {
        return rc;
    }
    return remove_recording(l, m->broadcast_id, rc == 1 ? RESTORE_UNDO : RESTORE_KEEP_LAST);
}

static int broadcast_trash(const struct later_record *l)
{
    const Weir__BroadcastTrash *m = l->body;
    return m->restore ? RESTORE_KEEP : remove_recording(l, m->broadcast_id, RESTORE_KEEP);
}

/* 0.4 has no record with this effect. */
static int removal_of_level_15(const struct later_record *l)
{
    return keep_if(views_support(l->then, VIEW_LIFECYCLE, channel_of(l), VIEW_RULES_15));
}

static int statistics_erase(const struct later_record *l)
{
    return keep_if(!is_undeleted_channel(l, channel_of(l)));
}

/* The files of a clip whose recording is deleted go with it. */
static int clip_delete(const struct later_record *l)
{
    const Weir__ClipDelete *m = l->body;
    char id[ID_SIZE];
    struct clip clip;
    int rc = clip_get(l->then, channel_of(l), m->id, &clip);
    if (rc != 0) {
        return rc == WEIR_ENOTFOUND ? RESTORE_UNDO : rc;
    }
    if (!restore_exempts(l, id_text(m->id, id)) && !is_undeleted_channel(l, channel_of(l)) &&
        !is_undeleted_user(l, clip.by)) {
        return RESTORE_KEEP;
    }
    rc = undelete_files(l->facts, clip.broadcast);
    return rc == 0 ? RESTORE_UNDO : rc;
}

/* After the move, an unfollow names no earlier follow. The restore brings back those of T, and the
 * record must end that one. */
static int keep_unfollow(const struct later_record *l)
{
    Weir__FollowChange m = *(const Weir__FollowChange *)l->body;
    int rc = accounts_follow(l->then, channel_of(l), m.channel, &m.earlier_ms);
    if (rc != 0) {
        return rc == WEIR_ENOTFOUND ? RESTORE_KEEP : rc;
    }
    return restore_keep_rewritten(l, &m.base);
}

/* The name may have got another account after T. */
static int follow_change(const struct later_record *l)
{
    const Weir__FollowChange *m = l->body;
    struct account_user user = {0};
    int64_t since_ms = 0;
    int rc = accounts_user(l->then, channel_of(l), &user);
    if (rc == 0) {
        rc = follows_since(l->then, FOLLOWS_OF_USER, user.name, m->channel, &since_ms);
    }
    int action = keep_if_found(rc, user.created_ms == m->account_ms);
    return action == RESTORE_KEEP && !m->follow ? keep_unfollow(l) : action;
}

static int follows_erase(const struct later_record *l)
{
    return keep_if(!is_undeleted_user(l, channel_of(l)));
}

/* Moves to the bucket have happened, and deletions must be completed. Other work is done again
 * where it is still needed. */
static int task_step(const struct later_record *l)
{
    const Weir__TaskStep *m = l->body;
    switch (m->kind) {
    case TASK_BUCKET:
        return RESTORE_KEEP;
    case TASK_FETCH_PAYMENTS:
        return keep_if(m->subject[0] != '\0'); /* an event that the ledger may still lack */
    case TASK_EXPORT:
    case TASK_UPLOAD:
    case TASK_LADDER:
    case TASK_ERASE_THUMBNAIL:
    case TASK_MAIL:
    case TASK_NOTIFY:
    case TASK_NOTIFY_AGAIN:
    case TASK_REMIND:
    case TASK_RERUN:
    case TASK_RETENTION:
    case TASK_BRIDGE:
    case TASK_COLLECT:
    case TASK_WEBHOOK:
    case TASK_DELIVER_FOLLOWS:
    case TASK_MOVE_FOLLOWS:
    case TASK_CHECK_FOLLOWER:
    case TASK_SWEEP_FOLLOWS:
    case TASK_FORGET_FOLLOWS:
    case TASK_CONFIRM_USERS:
    case TASK_TRANSCRIBE:
    case TASK_LISTEN:
        return RESTORE_UNDO;
    default:
        return keep_if(!is_undeleted_user(l, channel_of(l)) &&
                       !is_undeleted_channel(l, channel_of(l)));
    }
}

/* --- chat --- */

static const char *room_of(const struct later_record *l)
{
    return ((const Weir__ChatRecord *)l->event->record)->room;
}

static int unban(const struct later_record *l)
{
    const Weir__ChatUnban *m = l->body;
    struct chat_ban ban;
    int rc = chat_ban_of(l->then, room_of(l), m->user, l->event->append_ms, &ban);
    return rc == 0 || rc == WEIR_ENOTFOUND ? keep_if(rc == WEIR_ENOTFOUND) : rc;
}

static int note_shown(void *shown, const struct chat_item *item)
{
    *(bool *)shown = item->deleted_by == NULL;
    return 0;
}

static int message_restore(const struct later_record *l)
{
    const Weir__ChatRestore *m = l->body;
    bool shown = false;
    int rc = chat_at(l->then, room_of(l), m->offset, note_shown, &shown);
    return keep_if_found(rc, shown);
}

static int review(const struct later_record *l)
{
    const Weir__ChatReview *m = l->body;
    return keep_if(!m->allow);
}

static int ban_list(const struct later_record *l)
{
    const Weir__ChatBanList *m = l->body;
    Weir__ChatPolicy *policy = NULL;
    bool was_on = false;
    int rc = chat_policy(l->then, room_of(l), &policy);
    if (rc != 0) {
        return rc;
    }
    for (size_t i = 0; i < policy->n_entries; i++) {
        const Weir__ChatRecord *entry = policy->entries[i];
        if (entry->body_case == CHAT_BODY(BAN_LIST)) {
            was_on = was_on || strcmp(entry->ban_list->channel, m->channel) == 0;
        }
    }
    weir__chat_policy__free_unpacked(policy, NULL);
    return keep_if(m->on || !was_on);
}

static int emote(const struct later_record *l)
{
    const Weir__ChatEmote *m = l->body;
    return keep_if(m->removed && !is_undeleted_channel(l, room_of(l)));
}

static int room_erase(const struct later_record *l)
{
    return keep_if(!is_undeleted_channel(l, room_of(l)));
}

static int user_erase(const struct later_record *l)
{
    const Weir__ChatEraseUser *m = l->body;
    return keep_if(!is_undeleted_user(l, m->user));
}

/* --- private --- */

static const Weir__PrivateRecord *private_of(const struct later_record *l)
{
    return l->event->record;
}

/* "NAME" or "NAME.MORE" */
static bool has_owner_in(const struct names *names, const char *name)
{
    char owner[PRIVATE_NAME_MAX + 1];
    (void)snprintf(owner, sizeof(owner), "%.*s", (int)strcspn(name, "."), name);
    return names_have(names, owner);
}

/* 1: the record's key had a value at T. */
static int existed(const struct later_record *l)
{
    Weir__PrivateRecord *then = NULL;
    int rc = private_get(l->then, private_of(l)->body_case, private_of(l)->name, &then);
    weir__private_record__free_unpacked(then, NULL);
    if (rc != 0) {
        return rc == WEIR_ENOTFOUND ? 0 : rc;
    }
    return 1;
}

static int keep_erasure(const struct later_record *l, const struct names *undeleted)
{
    const Weir__PrivateRecord *r = private_of(l);
    return keep_if(private_is_erased(r) && !has_owner_in(undeleted, r->name));
}

/* A value that replaces another may be sealed with a newer key, or may pause a target. */
static int keep_change(const struct later_record *l, const struct names *undeleted)
{
    if (private_is_erased(private_of(l))) {
        return keep_erasure(l, undeleted);
    }
    int rc = existed(l);
    return rc < 0 ? rc : keep_if(rc == 1);
}

static int user_data(const struct later_record *l)
{
    return keep_erasure(l, &l->facts->undeleted_users);
}

static int channel_data(const struct later_record *l)
{
    return keep_erasure(l, &l->facts->undeleted_channels);
}

static int scheduled_event(const struct later_record *l)
{
    return private_is_erased(private_of(l)) ? channel_data(l) : restore_event_edit(l);
}

static int sealed_of_user(const struct later_record *l)
{
    return keep_change(l, &l->facts->undeleted_users);
}

static int sealed_of_channel(const struct later_record *l)
{
    return keep_change(l, &l->facts->undeleted_channels);
}

/* One that was sent later stays sent, and a webhook that was disabled later stays disabled. */
static int delivery(const struct later_record *l)
{
    bool is_health = strchr(private_of(l)->name, '.') == NULL;
    return is_health ? RESTORE_KEEP : sealed_of_channel(l);
}

/* Ways to log in, and consents, are those of the backup's end. */
static int keep_newest_of(const struct later_record *l, const char *user)
{
    if (private_is_erased(private_of(l))) {
        return keep_if(!has_owner_in(&l->facts->undeleted_users, user));
    }
    return keep_if(!has_owner_in(&l->facts->later_users, user));
}

static int newest_of_user(const struct later_record *l)
{
    return keep_newest_of(l, private_of(l)->name);
}

/* 0.5 does not know the record. */
static int sso_grant(const struct later_record *l)
{
    return private_at_level(l->then, SSO_RULES) ? newest_of_user(l) : RESTORE_UNDO;
}

/* An earlier choice would unlock the users whom the SSO provider has removed since. */
static int site_setting(const struct later_record *l)
{
    if (strcmp(private_of(l)->name, SSO_SETTING) != 0) {
        return RESTORE_UNDO;
    }
    return keep_sso_if(l, private_at_level(l->then, SSO_RULES));
}

/* "HASH.USER" */
static int mailbox(const struct later_record *l)
{
    const char *dot = strchr(private_of(l)->name, '.');
    return keep_newest_of(l, dot != NULL ? dot + 1 : "");
}

/* The record under the provider's person names the user in its value. Those names are longer than
 * a user's. */
static int provider_link(const struct later_record *l)
{
    const Weir__PrivateLink *m = l->body;
    const char *name = private_of(l)->name;
    Weir__PrivateRecord *then = NULL;
    if (strcspn(name, ".") <= NAME_LEN_MAX) {
        return keep_newest_of(l, name);
    }
    if (m->to[0] != '\0') {
        return keep_newest_of(l, m->to);
    }
    int rc = private_get(l->then, PRIVATE_BODY(LINK), name, &then);
    if (rc == 0 || rc == WEIR_ENOTFOUND) {
        rc = keep_newest_of(l, rc == 0 ? then->link->to : "");
    }
    weir__private_record__free_unpacked(then, NULL);
    return rc;
}

/* --- The records whose rows say RESTORE_SPECIAL --- */

#define ACCOUNTS(name)  VIEW_ACCOUNTS, WEIR__ACCOUNTS_RECORD__BODY_##name
#define LIFECYCLE(name) VIEW_LIFECYCLE, WEIR__LIFECYCLE_RECORD__BODY_##name
#define CHAT(name)      VIEW_CHAT, WEIR__CHAT_RECORD__BODY_##name
#define PRIVATE(name)   VIEW_PRIVATE, WEIR__PRIVATE_RECORD__BODY_##name

static const struct {
    enum view_topic topic;
    uint32_t body;
    restore_rule rule;
} rows[] = {
    {ACCOUNTS(USER_CREATE), user_create},
    {ACCOUNTS(CHANNEL_CREATE), channel_create},
    {ACCOUNTS(STREAM_KEY_SET), stream_key},
    {ACCOUNTS(ROLE_SET), role_set},
    {ACCOUNTS(FOLLOW_SET), follow_set},
    {ACCOUNTS(USER_DELETE), user_delete},
    {ACCOUNTS(SUSPENSION), suspension},
    {ACCOUNTS(SSO_STATE), sso_state},
    {ACCOUNTS(CHANNEL_CLOSE), channel_close},
    {ACCOUNTS(CHANNEL_TRASH), channel_trash},
    {ACCOUNTS(CHANNEL_UPDATE), restore_channel_update},
    {ACCOUNTS(AUDIENCE_SET), restore_audience_set},
    {ACCOUNTS(ALERTS_KEY), alerts_key},
    {ACCOUNTS(RESERVATION), reservation},
    {ACCOUNTS(RELAY_TRUST), relay_trust},
    {ACCOUNTS(INVITE_REVOKE), invite_revoke},
    {ACCOUNTS(GROUP_DELETE), group_delete},
    {ACCOUNTS(GROUP_MEMBERS), group_members},
    {ACCOUNTS(TIE_ANSWER), tie_answer},

    {LIFECYCLE(SESSION_CLAIM), session},
    {LIFECYCLE(BROADCAST_END), session},
    {LIFECYCLE(JOURNAL_CLOSE), journal_end},
    {LIFECYCLE(BROADCAST_DELETE), broadcast_delete},
    {LIFECYCLE(BROADCAST_TRASH), broadcast_trash},
    {LIFECYCLE(STATISTICS_ERASE), statistics_erase},
    {LIFECYCLE(CAPTION_TRACK), restore_caption_track},
    {LIFECYCLE(CAPTION_EDIT), restore_caption_edit},
    {LIFECYCLE(COPIES_CUT), removal_of_level_15},
    {LIFECYCLE(CHAPTER_DELETE), removal_of_level_15},
    {LIFECYCLE(CLIP_DELETE), clip_delete},
    {LIFECYCLE(BROADCAST_INFO), restore_broadcast_info},
    {LIFECYCLE(RECORDING_EDIT), restore_recording_edit},
    {LIFECYCLE(COLLECTION_EDIT), restore_collection_edit},
    {LIFECYCLE(COLLECTION_DELETE), restore_collection_delete},
    {LIFECYCLE(UPLOAD_END), restore_upload_end},
    {LIFECYCLE(TASK_STEP), task_step},
    {LIFECYCLE(FOLLOW_CHANGE), follow_change},
    {LIFECYCLE(FOLLOWS_ERASE), follows_erase},
    {LIFECYCLE(RESERVATION), reservation},
    {LIFECYCLE(SPEAKER_SET), restore_speaker_set},
    {LIFECYCLE(SPEAKER_BROADCAST), restore_speaker_broadcast},

    {CHAT(UNBAN), unban},
    {CHAT(RESTORE), message_restore},
    {CHAT(REVIEW), review},
    {CHAT(BAN_LIST), ban_list},
    {CHAT(EMOTE), emote},
    {CHAT(ERASE), room_erase},
    {CHAT(ERASE_USER), user_erase},

    {PRIVATE(PASSWORD), newest_of_user},
    {PRIVATE(EMAIL), newest_of_user},
    {PRIVATE(FACTOR), newest_of_user},
    {PRIVATE(PAYEE), newest_of_user}, /* an earlier account may be closed */
    {PRIVATE(MAIL), sealed_of_user},  /* a mail that is sent is erased */
    {PRIVATE(LINK), provider_link},
    {PRIVATE(GRANT), sso_grant},
    {PRIVATE(PICTURE), user_data},
    {PRIVATE(SHOWN_NAME), user_data},
    {PRIVATE(ARTWORK), channel_data},
    {PRIVATE(NOTIFY), newest_of_user},
    {PRIVATE(LOCALE), user_data},
    {PRIVATE(DEVICE), sealed_of_user},
    {PRIVATE(LIVE), channel_data},
    {PRIVATE(EVENT), scheduled_event},
    {PRIVATE(HOLIDAYS), channel_data},
    {PRIVATE(REMINDER), user_data},
    {PRIVATE(REPORT), sealed_of_user},
    {PRIVATE(LADDER), channel_data},
    {PRIVATE(PLACEHOLDER), channel_data},
    {PRIVATE(TARGET), sealed_of_channel},
    {PRIVATE(PULL), sealed_of_channel},
    {PRIVATE(WEBHOOK), sealed_of_channel},
    {PRIVATE(DELIVERY), delivery},
    {PRIVATE(LANGUAGES), channel_data},
    {PRIVATE(CHATTER), user_data},
    {PRIVATE(EMOTE), channel_data},
    {PRIVATE(SETTING), channel_data},
    {PRIVATE(SITE_SETTING), site_setting},
    {PRIVATE(CONSENT), newest_of_user},
    {PRIVATE(MAILBOX), mailbox},
};

restore_rule restore_rule_of(enum view_topic topic, uint32_t body)
{
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        if (rows[i].topic == topic && rows[i].body == body) {
            return rows[i].rule;
        }
    }
    return NULL;
}

int restore_judge(struct later_record *l)
{
    uint32_t body = record_case(l->event->record, &l->body);
    const struct record_type *type = record_type_of(l->event->topic, body);
    if (type == NULL) {
        return RESTORE_UNDO;
    }
    if (type->restore != RESTORE_SPECIAL) {
        return (int)type->restore;
    }
    restore_rule rule = restore_rule_of(l->event->topic, body);
    assert(rule != NULL);
    return rule(l);
}
