#include "nodes/chat/evasion.h"

#include <stdio.h>
#include <string.h>

#include "base/admission.h"
#include "nodes/chat/admission/pace.h"
#include "nodes/site/gate/words.h"
#include "nodes/site/secrets/keyring.h"
#include "proto/messages.h"
#include "views/accounts/private.h"
#include "views/look_alike.h"
#include "views/record.h"

#define ERASED_MAX 1000 /* in one sweep */

uint64_t evasion_address(const struct conn *c)
{
    bool loopback = false;
    uint64_t address = address_key(conn_peer(c), &loopback);
    return loopback ? 0 : address;
}

static void mark_name(const struct chat *chat, const char *room, uint64_t address,
                      char out[PRIVATE_NAME_MAX + 1])
{
    struct keyring keys;
    char code[SEAL_CODE_SIZE];
    keyring_load(chat->node, &keys);
    (void)snprintf(out, PRIVATE_NAME_MAX + 1, "%.25s.%llx", room, (unsigned long long)address);
    seal_code(&keys.seal, "address", out, code);
    (void)snprintf(out, PRIVATE_NAME_MAX + 1, "%.25s.%llx", room,
                   (unsigned long long)words_digest(code));
}

static void store(struct chat *chat, char *name, const char *user, int64_t expires_ms)
{
    Weir__PrivateAddress mark = WEIR__PRIVATE_ADDRESS__INIT;
    Weir__PrivateRecord r = WEIR__PRIVATE_RECORD__INIT;
    char key[PRIVATE_KEY_MAX];
    mark.user = message_text(user);
    mark.expires_ms = expires_ms;
    r.name = name;
    record_set_body(&r.base, &mark.base);
    private_key(r.body_case, r.name, key);
    chat_submit(chat, VIEW_PRIVATE, key, &r.base);
}

void evasion_on_ban(struct chat *chat, const char *room, const char *user)
{
    uint64_t life_ms = (uint64_t)chat->node->config->chat_address_s * 1000;
    const struct rate_slot *slot = pace_last_message(chat, user, room);
    char name[PRIVATE_NAME_MAX + 1];
    if (life_ms > 0 && slot != NULL && slot->address != 0 &&
        env_now_ns(chat->env) < slot->next_ns + life_ms * 1000000 &&
        private_at_level(chat->views, VIEW_RULES_6)) {
        mark_name(chat, room, slot->address, name);
        store(chat, name, user, env_wall_ms(chat->env) + (int64_t)life_ms);
    }
}

static bool shares_address(struct conn *c, const char *room, char *ret_other)
{
    Weir__PrivateRecord *r = NULL;
    struct chat_ban ban;
    char name[PRIVATE_NAME_MAX + 1];
    int64_t now_ms = env_wall_ms(c->chat->env);
    mark_name(c->chat, room, c->address, name);
    bool shared = private_get(c->chat->views, WEIR__PRIVATE_RECORD__BODY_ADDRESS, name, &r) == 0 &&
                  r->address->expires_ms > now_ms &&
                  chat_ban_of(c->chat->views, room, r->address->user, now_ms, &ban) == 0;
    if (shared) {
        memcpy(ret_other, ban.user, sizeof(ban.user));
    }
    weir__private_record__free_unpacked(r, NULL);
    return shared;
}

/* `name` is replaced by the one that it resembles. */
static int resembles_holder(void *name, const struct account_role_entry *entry)
{
    bool alike = names_look_alike(name, entry->user);
    if (alike) {
        memcpy(name, entry->user, sizeof(entry->user));
    }
    return alike;
}

const char *evasion_suspect(struct conn *c, const struct request_channel *channel,
                            char ret_other[NAME_LEN_MAX + 1])
{
    struct account_role_entry owner = {0};
    struct views *views = c->chat->views;
    if (shares_address(c, channel->name, ret_other)) {
        return "address";
    }
    memcpy(owner.user, channel->owner, sizeof(owner.user));
    memcpy(ret_other, c->user, sizeof(c->user));
    if (!resembles_holder(ret_other, &owner) &&
        accounts_roles(views, channel->name, resembles_holder, ret_other) != 1) {
        (void)chat_banned_look_alike(views, channel->name, c->user, env_wall_ms(c->chat->env),
                                     ret_other);
    }
    return ret_other[0] != '\0' ? "look_alike" : NULL;
}

struct sweep {
    struct chat *chat;
    unsigned erased;
};

static int erase_expired(void *data, const Weir__PrivateRecord *r)
{
    struct sweep *s = data;
    if (r->address->expires_ms <= env_wall_ms(s->chat->env)) {
        store(s->chat, r->name, "", 0);
        s->erased++;
    }
    return s->erased == ERASED_MAX;
}

void evasion_sweep(struct chat *chat)
{
    (void)private_each(chat->views, WEIR__PRIVATE_RECORD__BODY_ADDRESS, erase_expired,
                       &(struct sweep){chat, 0});
}
