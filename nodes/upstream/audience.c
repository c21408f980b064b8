#include "nodes/upstream/audience.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/limits/lru.h"
#include "base/metrics.h"
#include "net/json/grow.h"
#include "nodes/upstream/control.h"
#include "nodes/upstream/places.h"
#include "nodes/upstream/sketch.h"

#define CHANNELS_MAX   65536
#define IDLE_REPORTS   6     /* a channel that is unused for this many reports is forgotten */
#define MESSAGE_VALUES 16384 /* hashes and channels in one message: about 0.5 MB */

METRIC_STATIC(gauge, watching, "weir_relay_viewers",
              "Viewers who watch through this relay process.");

struct channel {
    struct lru_entry cached;
    char name[CONFIG_NAME_MAX];
    struct sketch seen, seen_before; /* since the last report, and in the period before */
    uint64_t viewers, in_region;     /* from the nodes */
    unsigned idle_reports;
};

struct relay_audience {
    struct control *control;
    struct env_timer timer;
    uint64_t seed; /* of sketch_hash; 0: no node has answered yet */
    struct lru channels;
    struct crowds crowds;
    struct places places;
};

struct places *relay_audience_places(struct relay_audience *a)
{
    return &a->places;
}

static void channel_release(struct lru *lru, void *element)
{
    struct channel *ch = element;
    (void)lru;
    sketch_close(&ch->seen);
    sketch_close(&ch->seen_before);
    free(ch);
}

LRU_KIND(audiences, "relay_audiences", .release = channel_release);

/* Anybody can invent names. They push each other out, but no channel whose players keep asking. */
static struct channel *channel_new(struct relay_audience *a, const char *name)
{
    struct channel *ch = strlen(name) < CONFIG_NAME_MAX ? calloc(1, sizeof(*ch)) : NULL;
    if (ch == NULL) {
        return NULL;
    }
    (void)snprintf(ch->name, sizeof(ch->name), "%s", name);
    lru_add(&a->channels, &ch->cached, ch->name, sizeof(*ch));
    return ch;
}

/* NULL: out of memory, or the name is too long. */
static struct channel *channel_use(struct relay_audience *a, const char *name)
{
    struct channel *ch = lru_get(&a->channels, name);
    if (ch == NULL) {
        ch = channel_new(a, name);
    }
    if (ch != NULL) {
        ch->idle_reports = 0;
    }
    return ch;
}

void relay_audience_see(struct relay_audience *a, const char *channel, struct person person)
{
    struct channel *ch = a->seed != 0 ? channel_use(a, channel) : NULL;
    if (ch != NULL) {
        sketch_add(&ch->seen, sketch_hash(a->seed, crowds_admit(&a->crowds, channel, person)));
    }
}

uint64_t relay_audience_in_region(struct relay_audience *a, const char *channel)
{
    const struct channel *ch = channel_use(a, channel);
    return ch != NULL ? ch->in_region : 0;
}

/* --- Reports --- */

/* Takes `channels`. A lost report does no harm: the next one has the same persons. */
static void send_report(const struct relay_audience *a, json_t *channels)
{
    control_send(a->control, LINK_VIEWERS, json_pack("{s:o}", "channels", channels));
}

/* Returns the number of persons in the last two periods. */
static uint64_t end_period(struct channel *ch)
{
    sketch_merge(&ch->seen_before, &ch->seen);
    uint64_t persons = sketch_count(&ch->seen_before);
    sketch_close(&ch->seen_before);
    ch->seen_before = ch->seen;
    ch->seen = (struct sketch){0};
    return persons;
}

static void on_report_due(struct env_timer *timer)
{
    struct relay_audience *a = timer->data;
    json_t *channels = json_object();
    size_t values = 0;
    uint64_t persons = 0;
    LIST_FOREACH_SAFE(it, next, &a->channels.by_use)
    {
        struct channel *ch = list_entry(it, struct channel, cached.use);
        if (++ch->idle_reports > IDLE_REPORTS) {
            lru_drop(&a->channels, &ch->cached);
            continue;
        }
        json_t *hashes = sketch_to_json(&ch->seen, sketch_limit(ch->viewers));
        values += 2 + json_array_size(hashes);
        channels = json_with_field(channels, ch->name, hashes);
        persons += end_period(ch);
        if (values >= MESSAGE_VALUES) {
            send_report(a, channels);
            channels = json_object();
            values = 0;
        }
    }
    send_report(a, channels);
    crowds_end_turn(&a->crowds);
    places_end_turn(&a->places);
    metric_set(watching, (int64_t)persons);
    control_set_viewers(a->control, persons);
    env_timer_start(timer, AUDIENCE_REPORT_US, on_report_due);
}

/* An empty report fetches the seed. */
void relay_audience_on_linked(const struct relay_audience *a)
{
    send_report(a, json_object());
}

/* --- Answers --- */

static uint64_t count_at(const json_t *figures, size_t i)
{
    json_int_t n = json_integer_value(json_array_get(figures, i));
    return n > 0 ? (uint64_t)n : 0;
}

void relay_audience_on_answer(struct relay_audience *a, const json_t *answer)
{
    const char *name = NULL;
    json_t *figures = NULL;
    a->seed = (uint64_t)link_number(answer, "seed", INT64_MAX);
    json_object_foreach(json_object_get(answer, "channels"), name, figures)
    {
        struct channel *ch = lru_peek(&a->channels, name);
        if (ch != NULL) {
            ch->viewers = count_at(figures, 0);
            ch->in_region = count_at(figures, 1);
        }
    }
}

struct relay_audience *relay_audience_new(struct env *env, struct control *control)
{
    struct relay_audience *a = calloc(1, sizeof(*a));
    if (a == NULL || env_timer_init(env, &a->timer) != 0) {
        free(a);
        return NULL;
    }
    lru_init(&a->channels, &audiences, CHANNELS_MAX, LRU_UNLIMITED);
    a->control = control;
    a->timer.data = a;
    env_timer_start(&a->timer, AUDIENCE_REPORT_US, on_report_due);
    return a;
}

void relay_audience_free(struct relay_audience *a)
{
    if (a == NULL) {
        return;
    }
    env_timer_close(&a->timer);
    crowds_close(&a->crowds);
    places_close(&a->places);
    lru_clear(&a->channels);
    free(a);
}
