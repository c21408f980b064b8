#include "nodes/edge/playback/tally.h"

#include <stdlib.h>
#include <string.h>

struct channel {
    struct map_link link;
    struct list by_age;
    char name[NAME_LEN_MAX + 1];
    struct playback_window window;
};

static void window_add(struct playback_window *w, const struct playback_figures *figures,
                       uint64_t step)
{
    for (uint64_t i = 1; i <= TALLY_STEPS && w->newest + i <= step; i++) {
        w->steps[(w->newest + i) % TALLY_STEPS] = (struct playback_figures){0};
    }
    w->newest = step;
    playback_figures_add(&w->steps[step % TALLY_STEPS], figures);
}

static struct playback_figures window_sum(const struct playback_window *w, uint64_t step)
{
    struct playback_figures sum = {0};
    for (uint64_t age = 0; age <= w->newest && step - w->newest + age < TALLY_STEPS; age++) {
        playback_figures_add(&sum, &w->steps[(w->newest - age) % TALLY_STEPS]);
    }
    return sum;
}

static void remove_oldest(struct playback_tally *tally)
{
    struct channel *ch = list_entry(list_pop(&tally->by_age), struct channel, by_age);
    map_remove(&tally->channels, &ch->link);
    free(ch);
}

static bool oldest_has_expired(struct playback_tally *tally, uint64_t step)
{
    if (list_empty(&tally->by_age)) {
        return false;
    }
    const struct channel *ch = list_entry(list_next(&tally->by_age), struct channel, by_age);
    return step - ch->window.newest >= TALLY_STEPS;
}

/* NULL: out of memory. */
static struct channel *channel_new(struct playback_tally *tally,
                                   const struct playback_report *report, uint64_t step)
{
    if (tally->channels.n == TALLY_CHANNELS_MAX || oldest_has_expired(tally, step)) {
        remove_oldest(tally);
    }
    struct channel *ch = calloc(1, sizeof(*ch));
    if (ch != NULL) {
        memcpy(ch->name, report->channel, sizeof(ch->name));
        list_init(&ch->by_age);
        map_add(&tally->channels, &ch->link, map_hash_text(ch->name));
    }
    return ch;
}

void playback_tally_init(struct playback_tally *tally)
{
    *tally = (struct playback_tally){0};
    list_init(&tally->by_age);
}

void playback_tally_close(struct playback_tally *tally)
{
    while (!list_empty(&tally->by_age)) {
        remove_oldest(tally);
    }
}

void playback_tally_add(struct playback_tally *tally, const struct playback_report *report,
                        uint64_t now_ms)
{
    uint64_t step = now_ms / TALLY_STEP_MS;
    struct channel *ch = MAP_GET(&tally->channels, report->channel, struct channel, name);
    if (ch == NULL) {
        ch = channel_new(tally, report, step);
    }
    if (ch != NULL) {
        window_add(&ch->window, &report->figures, step);
        list_remove(&ch->by_age);
        list_push_back(&tally->by_age, &ch->by_age);
    }
    window_add(&tally->all, &report->figures, step);
}

struct playback_figures playback_tally_sum(const struct playback_tally *tally, const char *channel,
                                           uint64_t now_ms)
{
    if (channel == NULL) {
        return window_sum(&tally->all, now_ms / TALLY_STEP_MS);
    }
    const struct channel *ch = MAP_GET(&tally->channels, channel, struct channel, name);
    return ch != NULL ? window_sum(&ch->window, now_ms / TALLY_STEP_MS)
                      : (struct playback_figures){0};
}
