/* Invitations: codes that allow one person to sign up. */
#include <string.h>

#include <sodium.h>

#include "views/accounts/priv.h"
#include "views/text.h"

struct invite {
    int64_t expires_ms;
    char by[NAME_LEN_MAX + 1], user[NAME_LEN_MAX + 1]; /* user "": unused */
};

static int invite_read(struct fold_txn *txn, const uint8_t hash[ACCOUNT_HASH_SIZE],
                       struct invite *ret)
{
    struct cursor c;
    int rc = view_read(txn, KEY(account_invites, hash), &c);
    if (rc != 0) {
        return rc;
    }
    ret->expires_ms = (int64_t)cursor_be64(&c);
    text_take(&c, ret->by, sizeof(ret->by));
    text_take(&c, ret->user, sizeof(ret->user));
    return cursor_ok(&c) ? 0 : WEIR_ECORRUPT;
}

static int invite_put(struct fold_txn *txn, const uint8_t hash[ACCOUNT_HASH_SIZE],
                      const struct invite *invite)
{
    struct bytes b;
    bytes_init(&b, 128);
    bytes_put_be64(&b, (uint64_t)invite->expires_ms);
    text_put(&b, invite->by);
    text_put(&b, invite->user);
    return view_put_bytes(txn, KEY(account_invites, hash), &b);
}

int account_fold_invite_create(struct account_fold *f, const Weir__InviteCreate *m)
{
    struct invite invite = {.expires_ms = m->expires_ms};
    if (m->hash.len != ACCOUNT_HASH_SIZE || strlen(m->by) > NAME_LEN_MAX || m->expires_ms <= 0) {
        return account_refuse(f, VERDICT_MALFORMED);
    }
    int rc = invite_read(f->txn, m->hash.data, &invite);
    if (rc != WEIR_ENOTFOUND) {
        f->verdict = VERDICT_EXISTS;
        return rc;
    }
    invite = (struct invite){.expires_ms = m->expires_ms};
    text_copy(invite.by, sizeof(invite.by), m->by);
    return invite_put(f->txn, m->hash.data, &invite);
}

int account_fold_invite_use(struct account_fold *f, const Weir__InviteUse *m)
{
    struct invite invite;
    if (m->hash.len != ACCOUNT_HASH_SIZE || !name_valid(m->user)) {
        return account_refuse(f, VERDICT_MALFORMED);
    }
    int rc = invite_read(f->txn, m->hash.data, &invite);
    if (rc == WEIR_ENOTFOUND || (rc == 0 && invite.expires_ms <= f->record->append_ms)) {
        return account_refuse(f, VERDICT_NOT_FOUND);
    }
    if (rc == 0 && invite.user[0] != '\0') {
        /* The same person may try again. */
        f->verdict = strcmp(invite.user, m->user) == 0 ? VERDICT_OK : VERDICT_EXISTS;
        return 0;
    }
    text_copy(invite.user, sizeof(invite.user), m->user);
    return rc == 0 ? invite_put(f->txn, m->hash.data, &invite) : rc;
}

void account_invite_key(const uint8_t hash[ACCOUNT_HASH_SIZE], char ret_key[ACCOUNT_INVITE_KEY])
{
    sodium_bin2hex(ret_key, ACCOUNT_INVITE_KEY, hash, ACCOUNT_HASH_SIZE);
}
