#include "nodes/api/personal/signal.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/crc32c.h"
#include "base/text/strbuf.h"
#include "nodes/runtime/json/build.h"
#include "nodes/site/audience/right.h"
#include "views/ledger/ledger.h"
#include "views/text.h"

#define PURPOSE "news signal"
/* A key also works in the next period. Pages renew it before that ends. */
#define PERIOD_MS  1800000
#define KEY_MS_MAX (2 * (int64_t)PERIOD_MS)
#define TEXT_SIZE  ((2 * NAME_LEN_MAX) + 64)
#define HEADERS    "Cache-Control: public, max-age=5, stale-while-revalidate=0\r\n" HTTP_OPEN

const struct lifecycle_channel *signal_unlisted_live(struct views *views, const char *channel)
{
    const struct lifecycle_channel *live = lifecycle_live(views, channel);
    bool is_unlisted = live != NULL && live->part_ms != 0 && !watch_site_lists_live(views, channel);
    return is_unlisted ? live : NULL;
}

/* --- What a key stands for --- */

struct key_facts {
    const char *channel;
    char user[NAME_LEN_MAX + 1]; /* "": the key is shared */
    uint32_t audiences;
    int64_t period;
};

struct audience_hash {
    struct views *views;
    uint32_t sum;
    bool has_members, has_subscribers;
};

static void hash_number(struct audience_hash *hash, uint64_t number)
{
    hash->sum = crc32c(hash->sum, &number, sizeof(number));
}

/* Nodes of 0.5 must sign the same text, and epochs are 0 while they may run. */
static void hash_epoch(struct audience_hash *hash, uint64_t epoch)
{
    if (epoch != 0) {
        hash_number(hash, epoch);
    }
}

static int take_name(void *name, const char *user)
{
    text_copy(name, NAME_LEN_MAX + 1, user);
    return 1;
}

/* Each change of an audience invites all its guests anew, so one of them stands for the list. */
static void hash_audience(struct audience_hash *hash, const struct account_audience *a)
{
    char guest[NAME_LEN_MAX + 1];
    int64_t invited_ms = 0;
    if (a->level != AUDIENCE_PUBLIC && accounts_guests(hash->views, a, take_name, guest) == 1) {
        (void)accounts_guest(hash->views, a, guest, &invited_ms);
    }
    for (uint32_t i = 0; i < a->groups.n; i++) {
        struct account_group group = {0};
        (void)accounts_group(hash->views, a->groups.ids[i], &group);
        hash_number(hash, a->groups.ids[i]);
        hash_number(hash, group.n_members);
        hash_epoch(hash, group.removal_epoch);
    }
    hash_number(hash, a->level);
    hash_number(hash, a->tier);
    hash_number(hash, a->address_epoch);
    hash_number(hash, (uint64_t)invited_ms);
    hash->has_members |= a->level != AUDIENCE_PUBLIC;
    hash->has_subscribers |= a->level == AUDIENCE_SUBSCRIBERS;
}

/* Users also leave an audience without a change of it: by a suspension, or by a refund. */
static int hash_losses(struct audience_hash *hash, const char *channel)
{
    uint64_t of_site = 0;
    int64_t of_ledger = 0;
    int rc = hash->has_members ? accounts_exclusion_epoch(hash->views, &of_site) : 0;
    if (rc == 0 && hash->has_subscribers) {
        rc = ledger_last_loss(hash->views, channel, &of_ledger);
    }
    hash_epoch(hash, of_site);
    hash_epoch(hash, (uint64_t)of_ledger);
    return rc;
}

static bool read_facts(const struct node *node, const char *channel, struct key_facts *ret_facts)
{
    struct account_audience whole, live;
    struct audience_hash hash = {.views = node->views};
    if (watch_audience(node->views, channel, &whole) != 0 ||
        accounts_live_audience(node->views, channel, &live) != 0) {
        return false;
    }
    hash_audience(&hash, &whole);
    hash_audience(&hash, &live);
    if (hash_losses(&hash, channel) != 0) {
        return false;
    }
    *ret_facts = (struct key_facts){
        .channel = channel, .audiences = hash.sum, .period = env_wall_ms(node->env) / PERIOD_MS};
    return true;
}

static bool has_paid_time_ending(const struct node *node, const char *channel, const char *user)
{
    struct ledger_sub sub;
    int64_t until_ms[LEDGER_TIER_MAX];
    const int64_t now_ms = env_wall_ms(node->env);
    if (ledger_sub_of(node->views, channel, user, &sub) != 0 ||
        ledger_sub_tiers(node->views, &sub, now_ms, until_ms) != 0) {
        return false;
    }
    for (size_t i = 0; i < LEDGER_TIER_MAX; i++) {
        if (until_ms[i] > now_ms && until_ms[i] - now_ms <= KEY_MS_MAX) {
            return true;
        }
    }
    return false;
}

/* No fact of a shared key tells of a lost role, a ban or an expiry. 0.5 refuses personal keys. */
static bool needs_personal_key(const struct node *node, const char *channel, const char *user)
{
    enum account_role role = ACCOUNT_NONE;
    if (!views_support(node->views, VIEW_ACCOUNTS, channel, VIEW_RULES_16) ||
        watch_lists_live(node, channel, "")) {
        return false;
    }
    return accounts_role(node->views, channel, user, &role) != 0 || role != ACCOUNT_NONE ||
           has_paid_time_ending(node, channel, user);
}

/* --- Keys: a signature, and in a personal one a dot and the user --- */

static const char *signed_text(struct key_facts facts, bool shows_live, char ret_text[TEXT_SIZE])
{
    (void)snprintf(ret_text, TEXT_SIZE, "%s %" PRIx32 " %" PRId64 " %d%s", facts.channel,
                   facts.audiences, facts.period, shows_live, facts.user);
    return ret_text;
}

static bool is_signed(const struct api *api, struct key_facts facts, bool shows_live,
                      const char *code)
{
    char text[TEXT_SIZE];
    if (seal_is_signed(&api->seal, PURPOSE, signed_text(facts, shows_live, text), code)) {
        return true;
    }
    facts.period--;
    return seal_is_signed(&api->seal, PURPOSE, signed_text(facts, shows_live, text), code);
}

static bool split_key(const char *key, char ret_code[SEAL_CODE_SIZE],
                      char ret_user[NAME_LEN_MAX + 1])
{
    size_t len = strcspn(key, ".");
    const char *user = key[len] == '.' ? key + len + 1 : "";
    return str_copy_n(ret_code, SEAL_CODE_SIZE, key, len) &&
           str_copy(ret_user, NAME_LEN_MAX + 1, user);
}

/* --- States --- */

static const char *state_of(struct views *views, const char *channel, bool shows_live)
{
    const struct lifecycle_channel *live = shows_live ? signal_unlisted_live(views, channel) : NULL;
    if (live == NULL) {
        return "quiet";
    }
    return lifecycle_is_rerun(&live->broadcast) ? "rerun" : "live";
}

json_t *signal_json(const struct api *api, const char *channel, const char *user, bool shows_live)
{
    struct key_facts facts;
    char text[TEXT_SIZE], code[SEAL_CODE_SIZE];
    if (!read_facts(api->node, channel, &facts)) {
        return json_null();
    }
    bool is_personal = shows_live && needs_personal_key(api->node, channel, user);
    if (is_personal) {
        text_copy(facts.user, sizeof(facts.user), user);
    }
    seal_sign(&api->seal, PURPOSE, signed_text(facts, shows_live, text), code);
    return JSON_OBJECT(
        JSON_TEXT("channel", channel),
        JSON_TAKE("key", is_personal ? json_sprintf("%s.%s", code, user) : json_string(code)),
        JSON_TEXT("state", state_of(api->node->views, channel, shows_live)));
}

static const char *state_for_key(const struct api *api, const char *channel, const char *key)
{
    struct key_facts facts;
    char code[SEAL_CODE_SIZE];
    if (!read_facts(api->node, channel, &facts) || !split_key(key, code, facts.user)) {
        return "expired";
    }
    bool shows_live = is_signed(api, facts, true, code);
    if (!shows_live && !is_signed(api, facts, false, code)) {
        return "expired";
    }
    if (facts.user[0] != '\0' && !watch_lists_live(api->node, channel, facts.user)) {
        return "expired";
    }
    return state_of(api->node->views, channel, shows_live);
}

/* The end of a key is cached too, because all pages with that key ask. */
static void get_signal(struct api_request *req)
{
    char json[sizeof("{\"state\":\"expired\"}")];
    const char *key = api_query_text(req, "key");
    if (req->answered || key == NULL) {
        return;
    }
    (void)snprintf(json, sizeof(json), "{\"state\":\"%s\"}",
                   state_for_key(req->api, req->name, key));
    struct http_exchange *ex = api_take_exchange(req);
    if (ex != NULL) {
        http_respond(ex, 200, "application/json", HEADERS, http_body_copy(json, strlen(json)));
    }
}

const struct endpoint api_signal[] = {
    API_ROW("GET", "/api/channels/NAME/signal", API_ANYONE, AT_HOME, CACHED_FILE, get_signal,
            TAKES(REQUIRED("key", STRING)), "{state}",
            "for a `key` from the news: another `state` means that they have changed",
            .cache_by = "key", .guard = GUARD_NONE),
    {0},
};
