#include "nodes/ingest/silence.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/error.h"
#include "base/map.h"
#include "views/lifecycle/lifecycle.h"

#define MS_NS UINT64_C(1000000)

struct sign {
    struct map_link link;
    char channel[NAME_LEN_MAX + 1];
    int64_t epoch, end_us;
    uint64_t since_ns, round;
    uint64_t reported_ns; /* 0: never */
    bool follows_report;
};

struct silence {
    struct map signs;
    uint64_t now_ns, round;
    uint64_t counted_ns; /* since the previous round */
};

int silence_new(struct silence **ret_silence)
{
    struct silence *s = calloc(1, sizeof(*s));
    if (s == NULL) {
        return WEIR_ENOMEM;
    }
    *ret_silence = s;
    return 0;
}

/* Removes channels that the last round left out; for the others, `asleep_ns` do not count. */
static void remove_stale(struct silence *s, uint64_t asleep_ns)
{
    MAP_FOREACH(it, &s->signs)
    {
        struct sign *sign = container_of(it, struct sign, link);
        sign->since_ns += asleep_ns;
        if (sign->round != s->round) {
            map_remove(&s->signs, &sign->link);
            free(sign);
        }
    }
}

void silence_free(struct silence *s)
{
    if (s != NULL) {
        s->round++;
        remove_stale(s, 0);
        free(s);
    }
}

void silence_round(struct silence *s, uint64_t now_ns)
{
    uint64_t gap_ns = s->round > 0 ? now_ns - s->now_ns : 0;
    s->counted_ns = gap_ns > SILENCE_ROUND_MS_MAX * MS_NS ? 0 : gap_ns;
    remove_stale(s, gap_ns - s->counted_ns);
    s->now_ns = now_ns;
    s->round++;
}

static struct sign *sign_of(struct silence *s, const char *channel)
{
    struct sign *sign = MAP_GET(&s->signs, channel, struct sign, channel);
    if (sign != NULL) {
        return sign;
    }
    sign = calloc(1, sizeof(*sign));
    if (sign != NULL) {
        (void)snprintf(sign->channel, sizeof(sign->channel), "%s", channel);
        sign->epoch = LIFECYCLE_NO_EPOCH;
        map_add(&s->signs, &sign->link, map_hash_text(sign->channel));
    }
    return sign;
}

uint64_t silence_ms(struct silence *s, const char *channel, int64_t epoch, int64_t end_us)
{
    struct sign *sign = sign_of(s, channel);
    if (sign == NULL) {
        return 0;
    }
    sign->round = s->round;
    if (sign->epoch != epoch || sign->end_us != end_us) {
        sign->epoch = epoch;
        sign->end_us = end_us;
        sign->follows_report = false;
        sign->since_ns = s->now_ns;
    }
    return (s->now_ns - sign->since_ns) / MS_NS;
}

void silence_pause(struct silence *s, const char *channel)
{
    struct sign *sign = MAP_GET(&s->signs, channel, struct sign, channel);
    if (sign != NULL) {
        sign->since_ns += s->counted_ns;
    }
}

void silence_report(struct silence *s, const char *channel, uint64_t now_ns)
{
    struct sign *sign = MAP_GET(&s->signs, channel, struct sign, channel);
    if (sign != NULL) {
        sign->since_ns = s->now_ns;
        sign->reported_ns = now_ns;
        sign->follows_report = true;
    }
}

bool silence_follows_report(const struct silence *s, const char *channel)
{
    const struct sign *sign = MAP_GET(&s->signs, channel, struct sign, channel);
    return sign != NULL && sign->follows_report;
}

uint64_t silence_report_age_ms(const struct silence *s, const char *channel, uint64_t now_ns)
{
    const struct sign *sign = MAP_GET(&s->signs, channel, struct sign, channel);
    if (sign == NULL || sign->reported_ns == 0) {
        return UINT64_MAX;
    }
    return (now_ns - sign->reported_ns) / MS_NS;
}
