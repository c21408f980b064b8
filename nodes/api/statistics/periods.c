/* Finds the periods of a page, with what the lifecycle view knows of them. */
#include <inttypes.h>
#include <stdio.h>

#include "nodes/api/statistics/page.h"
#include "nodes/runtime/json/build.h"
#include "views/lifecycle/lifecycle.h"

static json_t *qualities_json(const struct statistics_playback *p)
{
    json_t *list = json_array();
    for (unsigned i = 0; i < p->n_qualities; i++) {
        json_t *item = JSON_OBJECT(JSON_INT("lines", p->quality_lines[i]),
                                   JSON_INT("played_ms", p->quality_ms[i]));
        if (json_array_append_new(list, item) != 0) {
            json_decref(list);
            return NULL;
        }
    }
    return list;
}

static json_t *start_json(const struct statistics_playback *p, unsigned percent)
{
    if (statistics_playback_starts(p) == 0) {
        return json_null();
    }
    return json_integer(statistics_playback_start_ms(p, percent));
}

static json_t *playback_json(const struct statistics_playback *p)
{
    return JSON_OBJECT(JSON_INT("viewing_ms", p->viewing_ms), JSON_INT("stalled_ms", p->stalled_ms),
                       JSON_INT("starts", statistics_playback_starts(p)),
                       JSON_TAKE("median_start_ms", start_json(p, 50)),
                       JSON_TAKE("p90_start_ms", start_json(p, 90)),
                       JSON_TAKE("qualities", qualities_json(p)));
}

static json_t *with_sums(json_t *item, const struct statistics_sums *s)
{
    /* Hundredths, so that a small channel does not show 0. */
    const double hundredths = s->live_ms > 0 ? 100.0 * (double)s->watch_ms / (double)s->live_ms : 0;
    json_t *sums =
        JSON_OBJECT(JSON_INT("live_ms", s->live_ms), JSON_INT("watch_ms", s->watch_ms),
                    JSON_REAL("average_viewers", (double)(int64_t)(hundredths + 0.5) / 100),
                    JSON_INT("peak_viewers", s->peak_viewers),
                    JSON_TAKE("playback", playback_json(&s->playback)));
    if (json_object_update_new(item, sums) != 0) {
        json_decref(item);
        return NULL;
    }
    return item;
}

json_t *statistics_broadcast_json(const struct statistics_broadcast *b)
{
    return with_sums(JSON_OBJECT(JSON_TAKE("broadcast", json_sprintf("%016" PRIx64, b->id)),
                                 JSON_INT("started_ms", b->started_ms),
                                 JSON_TAKE("ended_ms", b->ended_ms != 0 ? json_integer(b->ended_ms)
                                                                        : json_null()),
                                 JSON_INT("views", b->views)),
                     &b->sums);
}

static json_t *statistics_month_json(uint32_t month, const struct statistics_month *m)
{
    return with_sums(
        JSON_OBJECT(JSON_TAKE("month", json_sprintf("%04u-%02u", month / 12, month % 12 + 1)),
                    JSON_INT("broadcasts", m->broadcasts),
                    JSON_WHEN(m->video_views > 0, JSON_INT("video_views", m->video_views))),
        &m->sums);
}

static bool is_full(const struct statistics_page *page)
{
    return page->n > page->list->limit;
}

/* Owns the item. The search continues below `position`. */
static int add_period(struct statistics_page *page, int64_t position, int64_t from_ms,
                      int64_t until_ms, json_t *item)
{
    struct period *p = &page->periods[page->n++];
    *p = (struct period){
        .from_ms = from_ms, .until_ms = until_ms, .item = item, .income = json_object()};
    (void)snprintf(p->cursor, sizeof(p->cursor), "%" PRId64, position);
    page->next = position;
    if (p->item == NULL || p->income == NULL) {
        return WEIR_ENOMEM;
    }
    return api_list_spend(page->list, 4) || is_full(page) ? 1 : 0;
}

static int add_broadcast(void *data, const struct statistics_broadcast *b)
{
    struct statistics_page *page = data;
    const struct api_list *l = page->list;
    struct lifecycle_broadcast listed;
    struct lifecycle_info info = {.views = 0};
    int rc = lifecycle_broadcast(l->views, l->channel, b->id, &listed);
    const bool has_recording = rc == 0;
    rc = has_recording ? lifecycle_info(l->views, l->channel, b->id, &info) : rc;
    if (rc != 0 && rc != WEIR_ENOTFOUND) {
        return rc;
    }
    json_t *item =
        JSON_OBJECT(JSON_TEXT("title", info.title), JSON_FLAG("deleted", !has_recording));
    if (json_object_update_new(item, statistics_broadcast_json(b)) != 0) {
        json_decref(item);
        return WEIR_ENOMEM;
    }
    return add_period(page, b->start_offset, b->started_ms,
                      b->ended_ms != 0 ? b->ended_ms : INT64_MAX, item);
}

int statistics_find_broadcasts(struct statistics_page *page)
{
    const struct api_list *l = page->list;
    int rc = statistics_broadcasts(l->views, l->channel, page->next, add_broadcast, page);
    return rc == 1 && is_full(page) ? 0 : rc;
}

int statistics_find_months(struct statistics_page *page)
{
    const struct api_list *l = page->list;
    int rc = 0;
    while (rc == 0 && page->next > page->first_month) {
        const uint32_t month = (uint32_t)page->next - 1;
        struct statistics_month figures;
        rc = statistics_month(l->views, l->channel, month, &figures);
        if (rc == 0) {
            rc = add_period(page, month, statistics_month_start_ms(month),
                            statistics_month_start_ms(month + 1),
                            statistics_month_json(month, &figures));
        }
    }
    return rc == 1 && is_full(page) ? 0 : rc;
}

struct period *statistics_period_at(struct statistics_page *page, int64_t ms)
{
    size_t low = 0, high = page->n;
    while (low < high) {
        const size_t middle = low + (high - low) / 2;
        if (page->periods[middle].from_ms > ms) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low < page->n && ms < page->periods[low].until_ms ? &page->periods[low] : NULL;
}
