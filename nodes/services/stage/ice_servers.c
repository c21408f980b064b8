#include "nodes/services/stage/ice_servers.h"

#include <inttypes.h>
#include <sodium.h>
#include <string.h>

#include "base/text/strbuf.h"
#include "config/stage.h"
#include "net/digest.h"
#include "net/json/grow.h"

#define HOUR_S      3600
#define VALID_HOURS 13 /* from the start of this one */

/* The user name begins with the time of its expiry, and the password is its signature
 * (draft-uberti-behave-turn-rest, 2.2). */
static json_t *expiring_login(const char *secret, int64_t wall_ms)
{
    char user[32];
    uint8_t mac[DIGEST_SHA1_SIZE];
    char password[sodium_base64_ENCODED_LEN(DIGEST_SHA1_SIZE, sodium_base64_VARIANT_ORIGINAL)];
    const int64_t expires_s = (wall_ms / 1000 / HOUR_S + VALID_HOURS) * HOUR_S;
    const size_t len = str_print(user, sizeof(user), "%" PRId64 ":weir", expires_s);
    if (!digest_hmac_sha1(secret, user, len, mac)) {
        return NULL;
    }
    (void)sodium_bin2base64(password, sizeof(password), mac, sizeof(mac),
                            sodium_base64_VARIANT_ORIGINAL);
    return json_pack("{s:s, s:s}", "username", user, "credential", password);
}

static json_t *login(const struct config *config, int64_t wall_ms)
{
    if (config->stage_turn_secret[0] != '\0') {
        return expiring_login(config->stage_turn_secret, wall_ms);
    }
    return json_pack("{s:s, s:s}", "username", config->stage_turn_user, "credential",
                     config->stage_turn_password);
}

json_t *stage_ice_servers(const struct config *config, int64_t wall_ms)
{
    struct turn_urls urls = {0};
    if (turn_urls_parse(config->stage_turn, &urls, NULL) != 0 || urls.n == 0) {
        return json_array();
    }
    json_t *list = json_array();
    for (unsigned i = 0; i < urls.n; i++) {
        list = json_with_element(list, json_string(urls.at[i]));
    }
    return json_with_element(json_array(), json_with_field(login(config, wall_ms), "urls", list));
}
