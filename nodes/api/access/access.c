#include "nodes/api/access/access.h"

#include <sodium.h>
#include <string.h>

#include "nodes/runtime/json/build.h"
#include "nodes/services/admission/guard.h"

/* Argon2id with small costs, because it runs on the front loop. */
#define HASH_PASSES 1
#define HASH_BYTES  (1u << 20)

bool audience_hash_password(struct api_request *req, const char *password, const uint8_t *salt,
                            uint8_t ret_hash[AUDIENCE_HASH_SIZE])
{
    char trimmed[AUDIENCE_PASSWORD_MAX + 1] = "";
    if (strlen(password) <= AUDIENCE_PASSWORD_MAX) {
        api_one_line(password, trimmed);
    }
    int rc = crypto_pwhash(ret_hash, AUDIENCE_HASH_SIZE, trimmed, strlen(trimmed), salt,
                           HASH_PASSES, HASH_BYTES, crypto_pwhash_ALG_ARGON2ID13);
    sodium_memzero(trimmed, sizeof(trimmed));
    return api_check(req, rc == 0 ? 0 : WEIR_ENOMEM, "password");
}

bool channel_require_broadcast(struct api_request *req, uint64_t broadcast)
{
    const char *ticket = api_query(req, WATCH_TICKET_PARAMETER);
    if (req->who.user[0] == '\0' ||
        watch_admits_broadcast(req->node, req->name, broadcast, req->who.user, ticket)) {
        return true;
    }
    struct http_exchange *ex = api_take_exchange(req);
    if (ex != NULL) {
        watch_refuse_broadcast(req->node, ex, req->name, broadcast);
    }
    return false;
}

bool channel_admits_to_live(struct api_request *req)
{
    struct account_audience live;
    char user[NAME_LEN_MAX + 1];
    if (accounts_live_audience(req->views, req->name, &live) != 0 || req->ex == NULL) {
        return false;
    }
    if (!audience_is_protected(live.level) ||
        watch_leave_to_cache(req->node, req->ex, WATCH_LIVE)) {
        return true;
    }
    watch_user_of(req->node, req->ex, user);
    return watch_admits_broadcast(req->node, req->name, WATCH_LIVE, user,
                                  api_query(req, WATCH_TICKET_PARAMETER));
}

json_t *channel_hide_title(json_t *channel)
{
    channel = json_with_fields(
        channel, JSON_OBJECT(JSON_TEXT("title", ""), JSON_TEXT("category", ""),
                             JSON_TAKE("tags", json_array()), JSON_FLAG("hides_title", true)));
    return channel;
}
