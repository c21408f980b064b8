#include "nodes/site/audience/origins.h"

#include <sodium.h>
#include <string.h>

#include "base/bytes.h"
#include "views/origin/origin.h"

uint64_t origin_audience_hash(const struct account_audience *audience)
{
    if (audience->level != AUDIENCE_PASSWORD && audience->level != AUDIENCE_INVITED) {
        const uint64_t tier = audience->level == AUDIENCE_SUBSCRIBERS ? audience->tier : 0;
        return tier << 8 | audience->level;
    }
    /* These play only for the audience of their own scope, which then follows their guests. */
    uint8_t key[crypto_shorthash_KEYBYTES], hash[crypto_shorthash_BYTES];
    store_be64(key, audience->level);
    store_be64(key + 8, audience->password_epoch);
    (void)crypto_shorthash(hash, (const uint8_t *)audience->scope, strlen(audience->scope), key);
    return load_be64(hash);
}

bool origin_plays_for(const struct account_audience *origin, const struct account_audience *viewers)
{
    if (!audience_is_protected(origin->level) || strcmp(origin->scope, viewers->scope) == 0) {
        return true;
    }
    if (origin->level == AUDIENCE_USERS) {
        return viewers->level >= AUDIENCE_USERS;
    }
    return origin->level == AUDIENCE_SUBSCRIBERS && viewers->level == origin->level &&
           viewers->tier >= origin->tier;
}

struct origin_walk {
    struct views *views;
    const char *channel;
    const struct account_audience *viewers;
    origin_audience_cb cb;
    void *data;
};

static int read_audience(const struct origin_walk *w, const struct copy_origin *origin,
                         struct account_audience *ret)
{
    return accounts_broadcast_audience(w->views, w->channel, origin->broadcast, origin->started_ms,
                                       ret);
}

static int check_plays(void *data, const struct copy_origin *origin)
{
    const struct origin_walk *w = data;
    struct account_audience audience;
    int rc = origin->withholds ? WEIR_EAUTH : read_audience(w, origin, &audience);
    return rc == 0 && !origin_plays_for(&audience, w->viewers) ? WEIR_EAUTH : rc;
}

int origins_play_for(struct views *views, const char *channel, uint64_t broadcast,
                     const struct account_audience *viewers)
{
    struct origin_walk w = {.views = views, .channel = channel, .viewers = viewers};
    return origins_of_copy(views, channel, broadcast, check_plays, &w);
}

static int visit_if_needed(void *data, const struct copy_origin *origin)
{
    const struct origin_walk *w = data;
    struct account_audience audience;
    if (origin->withholds) {
        return w->cb(w->data, NULL);
    }
    int rc = read_audience(w, origin, &audience);
    if (rc != 0 || audience.level == AUDIENCE_PUBLIC) {
        return rc;
    }
    bool is_premiere = origin_audience_hash(&audience) == origin->audience &&
                       (origin_plays_for(&audience, w->viewers) || audience_is_own(w->viewers));
    return is_premiere ? 0 : w->cb(w->data, &audience);
}

int origin_audiences(struct views *views, const char *channel, uint64_t broadcast,
                     const struct account_audience *own, origin_audience_cb cb, void *data)
{
    if (broadcast == 0 || !name_valid(channel) || !views_hold_key(views, VIEW_LIFECYCLE, channel)) {
        return 0;
    }
    struct origin_walk w = {views, channel, own, cb, data};
    return origins_of_copy(views, channel, broadcast, visit_if_needed, &w);
}

/* A password comes first, because only that must be asked for. */
static int take_narrower(void *data, const struct account_audience *audience)
{
    static const unsigned ranks[AUDIENCE_LEVELS] = {
        [AUDIENCE_UNLISTED] = 1, [AUDIENCE_USERS] = 2,    [AUDIENCE_SUBSCRIBERS] = 3,
        [AUDIENCE_INVITED] = 4,  [AUDIENCE_PASSWORD] = 5,
    };
    struct account_audience *named = data;
    if (audience == NULL) {
        *named = (struct account_audience){.scope = "/", .level = AUDIENCE_INVITED, .tier = 1};
        return 1;
    }
    if (ranks[audience->level] >= ranks[named->level]) {
        *named = *audience;
    }
    return 0;
}

int origins_narrow(struct views *views, const char *channel, uint64_t broadcast,
                   struct account_audience *audience)
{
    const struct account_audience own = *audience;
    int rc = origin_audiences(views, channel, broadcast, &own, take_narrower, audience);
    return rc < 0 ? rc : 0;
}
