#include "nodes/edge/playback/tally.h"

#include <stdlib.h>
#include <string.h>

struct channel {
    struct lru_entry cached;
    char name[NAME_LEN_MAX + 1];
    struct playback_window window;
};

LRU_KIND(tallies, "playback_reports");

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

/* NULL: out of memory. */
static struct channel *channel_new(struct playback_tally *tally,
                                   const struct playback_report *report, uint64_t step)
{
    lru_expire(&tally->channels, step);
    struct channel *ch = calloc(1, sizeof(*ch));
    if (ch != NULL) {
        memcpy(ch->name, report->channel, sizeof(ch->name));
        lru_add(&tally->channels, &ch->cached, ch->name, sizeof(*ch));
    }
    return ch;
}

void playback_tally_init(struct playback_tally *tally)
{
    *tally = (struct playback_tally){0};
    lru_init(&tally->channels, &tallies, TALLY_CHANNELS_MAX, LRU_UNLIMITED);
}

void playback_tally_close(struct playback_tally *tally)
{
    lru_clear(&tally->channels);
}

void playback_tally_add(struct playback_tally *tally, const struct playback_report *report,
                        uint64_t now_ms)
{
    uint64_t step = now_ms / TALLY_STEP_MS;
    struct channel *ch = lru_get(&tally->channels, report->channel);
    if (ch == NULL) {
        ch = channel_new(tally, report, step);
    }
    if (ch != NULL) {
        window_add(&ch->window, &report->figures, step);
        ch->cached.expires_at = step + TALLY_STEPS;
    }
    window_add(&tally->all, &report->figures, step);
}

struct playback_figures playback_tally_sum(const struct playback_tally *tally, const char *channel,
                                           uint64_t now_ms)
{
    if (channel == NULL) {
        return window_sum(&tally->all, now_ms / TALLY_STEP_MS);
    }
    const struct channel *ch = lru_peek(&tally->channels, channel);
    return ch != NULL ? window_sum(&ch->window, now_ms / TALLY_STEP_MS)
                      : (struct playback_figures){0};
}
