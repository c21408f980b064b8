#include "nodes/api/webhooks/owner.h"

#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "views/accounts/accounts.h"

/* With the credential, because the name of a deleted user can be given to another one. "": the
 * site, or a channel that does not exist. */
static int find_owner(struct views *views, const char *scope, char ret_owner[ACCOUNT_PRIVATE_NAME])
{
    struct account_channel channel;
    struct account_user user;
    ret_owner[0] = '\0';
    if (strcmp(scope, WEBHOOK_SITE) == 0) {
        return 0;
    }
    int rc = accounts_channel(views, scope, &channel);
    if (rc == 0) {
        rc = accounts_user(views, channel.owner, &user);
        account_private_name(channel.owner, rc == 0 ? user.credential : "", ret_owner);
    }
    return rc == WEIR_ENOTFOUND ? 0 : rc;
}

static int id_for_owner(struct views *views, const char *scope, uint32_t chance,
                        char ret_id[WEBHOOK_ID_SIZE])
{
    char owner[ACCOUNT_PRIVATE_NAME];
    char text[WEBHOOK_ID_SIZE + ACCOUNT_PRIVATE_NAME];
    uint8_t hash[crypto_generichash_BYTES_MIN];
    int rc = find_owner(views, scope, owner);
    if (rc != 0) {
        return rc;
    }
    (void)snprintf(text, sizeof(text), "%08" PRIx32 "%s", chance, owner);
    crypto_generichash(hash, sizeof(hash), (const uint8_t *)text, strlen(text), NULL, 0);
    (void)snprintf(ret_id, WEBHOOK_ID_SIZE, "%08" PRIx32 "%08" PRIx32, chance, load_be32(hash));
    return 0;
}

int webhook_make_id(struct views *views, uint32_t chance, struct webhook *hook)
{
    return id_for_owner(views, hook->scope, chance | 1, hook->id); /* no task has the id 0 */
}

int webhook_is_orphan(struct views *views, const struct webhook *hook)
{
    char expected[WEBHOOK_ID_SIZE];
    if (strcmp(hook->scope, WEBHOOK_SITE) == 0) {
        return 0;
    }
    uint32_t chance = (uint32_t)(strtoull(hook->id, NULL, 16) >> 32);
    int rc = id_for_owner(views, hook->scope, chance, expected);
    return rc != 0 ? rc : strcmp(expected, hook->id) != 0;
}

int webhooks_drop_orphans(struct views *views, struct webhook_list *list)
{
    unsigned n_kept = 0;
    for (unsigned i = 0; i < list->n; i++) {
        int rc = webhook_is_orphan(views, &list->at[i]);
        if (rc < 0) {
            return rc;
        }
        if (rc == 0) {
            list->at[n_kept++] = list->at[i];
        }
    }
    list->n = n_kept;
    return 0;
}
