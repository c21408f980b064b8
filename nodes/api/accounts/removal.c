/* Deletes an account: first what its channels show, then its personal data, the account last. So the
 * user can try again after a failure. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "nodes/api/accounts/email.h"
#include "nodes/api/accounts/identity.h"
#include "nodes/api/accounts/session.h"
#include "nodes/api/channels/emotes.h"
#include "nodes/api/channels/settings.h"
#include "nodes/api/moderation/notify_reports.h"
#include "nodes/api/notify/user.h"
#include "nodes/api/record.h"
#include "nodes/api/recordings/editing.h"
#include "proto/accounts.pb-c.h"
#include "proto/lifecycle.pb-c.h"
#include "views/accounts/private.h"
#include "views/lifecycle/lifecycle.h"

struct removal {
    struct api *api;
    struct http_exchange *ex;
    struct account_user user;
    json_t *channels; /* names */
    size_t channel;   /* the present one */
    unsigned channel_step, step;
};

static void removal_next(void *data, int status);

static void on_gone(void *data, struct http_exchange *ex)
{
    struct removal *r = data;
    (void)ex;
    r->ex = NULL;
}

static void removal_end(struct removal *r, int status)
{
    struct api *api = r->api;
    if (r->ex != NULL) {
        http_on_abort(r->ex, NULL, NULL);
    }
    if (status != 0) {
        api_failed(r->ex, status, "account");
    } else {
        api_reply_session(r->ex, 200, json_pack("{s:s}", "deleted", r->user.name), "", "");
    }
    json_decref(r->channels);
    free(r);
    api->n_pending--;
    api_maybe_stopped(api);
}

static void on_record(void *data, int status, enum verdict verdict)
{
    bool good = verdict == VERDICT_OK || verdict == VERDICT_NOT_FOUND || verdict == VERDICT_EXISTS;
    removal_next(data, status == 0 && !good ? WEIR_EUNAVAILABLE : status);
}

/* --- Channels --- */

/* Nobody knows the new key. */
static int lock_channel(struct removal *r, const char *channel)
{
    char key[ACCOUNT_SECRET_MAX];
    uint8_t random[ACCOUNT_RANDOM_SIZE], hash[ACCOUNT_HASH_SIZE];
    Weir__StreamKeySet m = WEIR__STREAM_KEY_SET__INIT;
    Weir__AccountsRecord record = WEIR__ACCOUNTS_RECORD__INIT;
    env_random(r->api->node->env, random, sizeof(random));
    account_stream_key_make(channel, random, key, hash);
    m.channel = message_text(channel);
    m.key_hash.data = hash;
    m.key_hash.len = sizeof(hash);
    record.body_case = WEIR__ACCOUNTS_RECORD__BODY_STREAM_KEY_SET;
    record.stream_key_set = &m;
    return api_record(r->api, VIEW_ACCOUNTS, channel, &record.base, on_record, r);
}

static int end_broadcast(struct removal *r, const struct lifecycle_channel *live)
{
    char reason[] = LIFECYCLE_REASON_OPERATOR;
    Weir__BroadcastEnd m = WEIR__BROADCAST_END__INIT;
    Weir__LifecycleRecord record = WEIR__LIFECYCLE_RECORD__INIT;
    m.session_epoch = live->session_epoch;
    m.reason = reason;
    record.channel = message_text(live->name);
    record.body_case = WEIR__LIFECYCLE_RECORD__BODY_BROADCAST_END;
    record.broadcast_end = &m;
    return api_record(r->api, VIEW_LIFECYCLE, live->name, &record.base, on_record, r);
}

static int take_first(void *data, const struct lifecycle_broadcast *b)
{
    *(uint64_t *)data = b->id;
    return 1;
}

static int delete_broadcast(struct removal *r, const char *channel, uint64_t id)
{
    Weir__BroadcastDelete m = WEIR__BROADCAST_DELETE__INIT;
    Weir__LifecycleRecord record = WEIR__LIFECYCLE_RECORD__INIT;
    m.broadcast_id = id;
    m.by = r->user.name;
    record.channel = message_text(channel);
    record.body_case = WEIR__LIFECYCLE_RECORD__BODY_BROADCAST_DELETE;
    record.broadcast_delete = &m;
    return api_record(r->api, VIEW_LIFECYCLE, channel, &record.base, on_record, r);
}

static int clear_texts(struct removal *r, const char *channel)
{
    Weir__ChannelUpdate m = WEIR__CHANNEL_UPDATE__INIT;
    Weir__AccountsRecord record = WEIR__ACCOUNTS_RECORD__INIT;
    m.name = message_text(channel);
    record.body_case = WEIR__ACCOUNTS_RECORD__BODY_CHANNEL_UPDATE;
    record.channel_update = &m;
    return api_record(r->api, VIEW_ACCOUNTS, channel, &record.base, on_record, r);
}

/* One record for the present channel; 1: there is none left. */
static int empty_channel(struct removal *r)
{
    const char *channel = json_string_value(json_array_get(r->channels, r->channel));
    struct views *views = r->api->node->views;
    uint64_t id = 0;
    if (channel == NULL) {
        return 1;
    }
    if (r->channel_step == 0) {
        r->channel_step++;
        return lock_channel(r, channel);
    }
    const struct lifecycle_channel *live = lifecycle_live(views, channel);
    if (live != NULL) {
        return end_broadcast(r, live);
    }
    int rc = lifecycle_broadcasts(views, channel, take_first, &id);
    if (rc != 0) {
        return rc < 0 ? rc : delete_broadcast(r, channel, id);
    }
    rc = restream_erase_one(r->api, channel, on_record, r);
    rc = rc == 1 ? clips_erase_one(r->api, channel, on_record, r) : rc;
    rc = rc == 1 ? emotes_erase_one(r->api, channel, on_record, r) : rc;
    if (rc != 1) {
        return rc;
    }
    r->channel_step = 0;
    r->channel++;
    return clear_texts(r, channel);
}

/* --- The account --- */

static int erase(struct removal *r, Weir__PrivateRecord__BodyCase kind)
{
    char name[ACCOUNT_PRIVATE_NAME];
    Weir__PrivatePassword password = WEIR__PRIVATE_PASSWORD__INIT;
    Weir__PrivateFactor factor = WEIR__PRIVATE_FACTOR__INIT;
    Weir__PrivatePicture picture = WEIR__PRIVATE_PICTURE__INIT;
    Weir__PrivateChatter chatter = WEIR__PRIVATE_CHATTER__INIT;
    Weir__PrivateRecord m = WEIR__PRIVATE_RECORD__INIT;
    account_private_name(r->user.name, r->user.credential, name);
    m.name = name;
    m.body_case = kind;
    if (kind == WEIR__PRIVATE_RECORD__BODY_PASSWORD) {
        m.password = &password;
    } else if (kind == WEIR__PRIVATE_RECORD__BODY_PICTURE) {
        m.picture = &picture;
    } else if (kind == WEIR__PRIVATE_RECORD__BODY_CHATTER) {
        m.chatter = &chatter;
    } else {
        m.factor = &factor;
    }
    return api_record_private(r->api, &m, on_record, r);
}

static int end_role(struct removal *r)
{
    char none[] = "";
    Weir__RoleSet m = WEIR__ROLE_SET__INIT;
    Weir__AccountsRecord record = WEIR__ACCOUNTS_RECORD__INIT;
    m.channel = m.role = none;
    m.user = m.by = r->user.name;
    record.body_case = WEIR__ACCOUNTS_RECORD__BODY_ROLE_SET;
    record.role_set = &m;
    return api_record(r->api, VIEW_ACCOUNTS, account_role_key(""), &record.base, on_record, r);
}

static int delete_user(struct removal *r)
{
    Weir__UserDelete m = WEIR__USER_DELETE__INIT;
    Weir__AccountsRecord record = WEIR__ACCOUNTS_RECORD__INIT;
    m.user = m.by = r->user.name;
    record.body_case = WEIR__ACCOUNTS_RECORD__BODY_USER_DELETE;
    record.user_delete = &m;
    return api_record(r->api, VIEW_ACCOUNTS, r->user.name, &record.base, on_record, r);
}

static void removal_next(void *data, int status)
{
    struct removal *r = data;
    int rc = status != 0 ? status : empty_channel(r);
    if (rc == 1) {
        switch (r->step++) {
        case 0:
            email_erase(r->api, &r->user, removal_next, r);
            return;
        case 1:
            identity_erase(r->api, &r->user, removal_next, r);
            return;
        case 2:
            notify_erase(r->api, r->user.name, removal_next, r);
            return;
        case 3:
            reports_forget(r->api, r->user.name, removal_next, r);
            return;
        case 4:
            rc = erase(r, WEIR__PRIVATE_RECORD__BODY_PICTURE);
            break;
        case 5:
            if (!private_at_level(r->api->node->views, VIEW_RULES_6)) {
                removal_next(r, 0);
                return;
            }
            rc = erase(r, WEIR__PRIVATE_RECORD__BODY_CHATTER);
            break;
        case 6:
            rc = erase(r, WEIR__PRIVATE_RECORD__BODY_FACTOR);
            break;
        case 7:
            rc = erase(r, WEIR__PRIVATE_RECORD__BODY_PASSWORD);
            break;
        case 8:
            rc = end_role(r);
            break;
        case 9:
            rc = delete_user(r);
            break;
        default:
            removal_end(r, 0);
            return;
        }
    }
    if (rc != 0) {
        removal_end(r, rc);
    }
}

/* --- The request --- */

struct own {
    const char *owner;
    json_t *names;
};

static int add_own(void *data, const struct account_channel *ch)
{
    const struct own *o = data;
    return strcmp(ch->owner, o->owner) == 0 ? json_array_append_new(o->names, json_string(ch->name))
                                            : 0;
}

static void delete_me(const struct api_call *call)
{
    struct api *api = call->api;
    struct views *views = api->node->views;
    struct account_user u;
    bool channels_too = false;
    json_t *body = api_body(call->ex);
    bool good = body != NULL && api_bool(call->ex, body, "channels", &channels_too);
    json_decref(body);
    if (!good) {
        return;
    }
    struct own own = {.owner = call->who.user, .names = json_array()};
    int rc = accounts_user(views, call->who.user, &u);
    rc = rc == 0 ? accounts_channels(views, add_own, &own) : rc;
    size_t n = json_array_size(own.names);
    if (rc == 0 && accounts_is_last_operator(views, u.name)) {
        json_decref(own.names);
        api_error(call->ex, 409, "last_operator", "%s is the only operator; appoint another first",
                  u.name);
        return;
    }
    struct removal *r =
        rc == 0 && !api->stopping && (n == 0 || channels_too) ? calloc(1, sizeof(*r)) : NULL;
    if (r == NULL) {
        json_decref(own.names);
        if (rc == 0 && n > 0 && !channels_too) {
            api_error(call->ex, 409, "channels",
                      "%s owns %zu channels; with \"channels\": true, their recordings are deleted "
                      "too",
                      u.name, n);
        } else {
            api_failed(call->ex, rc != 0 ? rc : WEIR_EBUSY, "account");
        }
        return;
    }
    *r = (struct removal){.api = api, .ex = call->ex, .user = u, .channels = own.names};
    api->n_pending++;
    http_on_abort(call->ex, on_gone, r);
    removal_next(r, 0);
}

const struct api_endpoint api_removal[] = {
    {"DELETE", "/api/me", API_USER, delete_me, "channels?",
     "deletes the account; its name stays reserved, and its channels become empty"},
    {0},
};
