#include "nodes/api/personal/signal.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/crc32c.h"
#include "nodes/site/audience/right.h"
#include "views/text.h"

#define PURPOSE   "news signal"
#define PERIOD_MS 1800000 /* a key also works in the next period; pages renew it before that ends */
#define TEXT_SIZE (NAME_LEN_MAX + 64)
#define HEADERS   "Cache-Control: public, max-age=5, stale-while-revalidate=0\r\n" HTTP_OPEN

const struct lifecycle_channel *signal_unlisted_live(struct views *views, const char *channel)
{
    const struct lifecycle_channel *live = lifecycle_live(views, channel);
    bool is_unlisted = live != NULL && live->part_ms != 0 && !watch_site_lists_live(views, channel);
    return is_unlisted ? live : NULL;
}

/* --- Keys --- */

struct key_facts {
    const char *channel;
    uint32_t audiences;
    int64_t period;
};

static int take_name(void *name, const char *user)
{
    text_copy(name, NAME_LEN_MAX + 1, user);
    return 1;
}

/* Each change of an audience invites all its guests anew, so one of them stands for the list. */
static uint32_t hash_audience(struct views *views, const struct account_audience *a, uint32_t hash)
{
    char guest[NAME_LEN_MAX + 1];
    int64_t invited_ms = 0;
    if (a->level != AUDIENCE_PUBLIC && accounts_guests(views, a, take_name, guest) == 1) {
        (void)accounts_guest(views, a, guest, &invited_ms);
    }
    for (uint32_t i = 0; i < a->groups.n; i++) {
        struct account_group group = {0};
        (void)accounts_group(views, a->groups.ids[i], &group);
        const uint64_t of_group[] = {a->groups.ids[i], group.n_members};
        hash = crc32c(hash, of_group, sizeof(of_group));
    }
    const uint64_t facts[] = {a->level, a->tier, a->address_epoch, (uint64_t)invited_ms};
    return crc32c(hash, facts, sizeof(facts));
}

static bool read_facts(const struct node *node, const char *channel, struct key_facts *ret_facts)
{
    struct account_audience whole, live;
    if (watch_audience(node->views, channel, &whole) != 0 ||
        accounts_live_audience(node->views, channel, &live) != 0) {
        return false;
    }
    *ret_facts = (struct key_facts){
        .channel = channel,
        .audiences = hash_audience(node->views, &live, hash_audience(node->views, &whole, 0)),
        .period = env_wall_ms(node->env) / PERIOD_MS};
    return true;
}

static const char *signed_text(struct key_facts facts, bool shows_live, char ret_text[TEXT_SIZE])
{
    (void)snprintf(ret_text, TEXT_SIZE, "%s %" PRIx32 " %" PRId64 " %d", facts.channel,
                   facts.audiences, facts.period, shows_live);
    return ret_text;
}

static bool is_key(const struct api *api, struct key_facts facts, bool shows_live, const char *key)
{
    char text[TEXT_SIZE];
    if (seal_is_signed(&api->seal, PURPOSE, signed_text(facts, shows_live, text), key)) {
        return true;
    }
    facts.period--;
    return seal_is_signed(&api->seal, PURPOSE, signed_text(facts, shows_live, text), key);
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

json_t *signal_json(const struct api *api, const char *channel, bool shows_live)
{
    struct key_facts facts;
    char text[TEXT_SIZE], key[SEAL_CODE_SIZE];
    if (!read_facts(api->node, channel, &facts)) {
        return NULL;
    }
    seal_sign(&api->seal, PURPOSE, signed_text(facts, shows_live, text), key);
    return json_pack("{s:s, s:s, s:s}", "channel", channel, "key", key, "state",
                     state_of(api->node->views, channel, shows_live));
}

static const char *state_for_key(const struct api *api, const char *channel, const char *key)
{
    struct key_facts facts;
    if (!read_facts(api->node, channel, &facts)) {
        return "expired";
    }
    bool shows_live = is_key(api, facts, true, key);
    if (!shows_live && !is_key(api, facts, false, key)) {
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
