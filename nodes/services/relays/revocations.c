/* What a node does when a relay is revoked, or loses its trust. Links that have left the HTTP
 * server check their tokens themselves. */
#include <string.h>

#include "net/http/relayed.h"
#include "nodes/services/relays/priv.h"
#include "views/accounts/relays.h"

/* --- Open requests --- */

static enum http_relay_standing standing_of(void *data, const char *token)
{
    struct node_relays *r = data;
    struct relay_handle handle;
    if (!account_relay_token_name(token, handle.name)) {
        return HTTP_RELAY_VALID; /* of a node, or of a process in front of this one */
    }
    account_secret_hash(token, handle.hash);
    const struct relay *relay = tokens_find_valid(r, &handle);
    if (relay == NULL) {
        return HTTP_RELAY_ENDED;
    }
    return relay->has_lost_trust ? HTTP_RELAY_DEMOTED : HTTP_RELAY_VALID;
}

static void check_requests(struct env_defer *defer)
{
    struct node_relays *r = defer->data;
    http_server_check_relays(r->node->http, standing_of, r);
    for (size_t i = 0; i < r->n; i++) {
        r->all[i].has_lost_trust = false;
    }
}

/* Later, because a handler may be the caller. */
static void check_requests_soon(struct node_relays *r)
{
    r->request_check.data = r;
    env_defer(r->node->env, &r->request_check, check_requests);
}

/* --- Purges --- */

static bool fetches_from(const struct relay_entry *relay, const char *region, const json_t *others)
{
    const char *above = relay->upstream_region;
    return above[0] != '\0' &&
           (strcmp(above, region) == 0 || json_object_get(others, above) != NULL);
}

/* The regions that data can reach from `region`, as keys. Relays that are down count too, because
 * others may still have their data. NULL: out of memory. */
static json_t *regions_below(const char *region, const struct relay *all, size_t n)
{
    json_t *below = json_object();
    size_t n_known = 0;
    do {
        n_known = json_object_size(below);
        for (size_t i = 0; i < n; i++) {
            const struct relay_entry *relay = &all[i].entry;
            if (fetches_from(relay, region, below) &&
                json_object_set_new(below, relay->region, json_true()) != 0) {
                json_decref(below);
                return NULL;
            }
        }
    } while (json_object_size(below) > n_known);
    return below;
}

void revocations_apply(struct node_relays *r, const struct relay *before, size_t n)
{
    bool has_any_lost_trust = false;
    for (size_t i = 0; i < n; i++) {
        const struct relay_entry *entry = &before[i].entry;
        struct relay *now = tokens_find(r, entry->name);
        if (now == NULL || memcmp(now->hash, before[i].hash, RELAY_HASH_SIZE) != 0) {
            purges_revoke(r, entry, regions_below(entry->region, before, n));
            check_requests_soon(r);
        } else if (entry->trusted && !now->entry.trusted) {
            now->has_lost_trust = true;
            has_any_lost_trust = true;
        }
    }
    if (has_any_lost_trust) {
        purges_all(r);
        check_requests_soon(r);
    }
}
