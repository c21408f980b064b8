#include "nodes/edge/library/found.h"

#include <stdlib.h>

#include "net/json/grow.h"
#include "views/text.h"

#define CHECKED_MAX 64 /* videos of one request whose hits are compared with the view */
/* A page and its videos can change between two turns. These two end a request all the same. */
#define READINGS_MAX (CHECKED_MAX + (2 * TRANSCRIPTS_PAGE_MAX))
#define ROUNDS_MAX   4

struct reading {
    const struct transcript_hit *hit; /* NULL: it is outdated */
    json_t *passages;                 /* NULL: the view has none, or it is unread */
};

struct found_videos {
    struct views *views;
    char channel[NAME_LEN_MAX + 1];
    struct transcript_hits hits; /* by broadcast */
    struct passage_finder finder;
    unsigned n_checked;
    unsigned n_rounds; /* after which nothing was unread */
    unsigned n_readings, n_read;
    struct reading readings[READINGS_MAX];
};

static int compare_hits(const void *left, const void *right)
{
    const struct transcript_hit *a = left, *b = right;
    return (a->broadcast > b->broadcast) - (a->broadcast < b->broadcast);
}

struct found_videos *found_videos_new(const struct node *node, const struct endpoint_call *call,
                                      const struct transcript_hits *hits)
{
    struct found_videos *found = calloc(1, sizeof(*found));
    if (found == NULL) {
        free(hits->at);
        return NULL;
    }
    found->views = node->views;
    found->hits = *hits;
    text_copy(found->channel, sizeof(found->channel), call->name);
    if (hits->n == 0) {
        return found;
    }
    qsort(found->hits.at, hits->n, sizeof(hits->at[0]), compare_hits);
    if (passage_finder_open(&found->finder, transcripts_text(node->transcripts),
                            http_query(call->ex, "q"), TRANSCRIPT_PREFIX_LETTERS) != 0) {
        found_videos_free(found);
        return NULL;
    }
    return found;
}

void found_videos_free(struct found_videos *found)
{
    if (found == NULL) {
        return;
    }
    for (unsigned i = 0; i < found->n_read; i++) {
        json_decref(found->readings[i].passages);
    }
    passage_finder_close(&found->finder);
    free(found->hits.at);
    free(found);
}

/* NULL: none. */
static struct transcript_hit *hit_of(const struct found_videos *found, uint64_t broadcast)
{
    const struct transcript_hit key = {.broadcast = broadcast};
    if (found->hits.n == 0) {
        return NULL;
    }
    return bsearch(&key, found->hits.at, found->hits.n, sizeof(key), compare_hits);
}

/* NULL: none. `hit` may be NULL. */
static struct reading *reading_of(struct found_videos *found, const struct transcript_hit *hit)
{
    for (unsigned i = 0; hit != NULL && i < found->n_readings; i++) {
        if (found->readings[i].hit == hit) {
            return &found->readings[i];
        }
    }
    return NULL;
}

static void add_reading(struct found_videos *found, const struct transcript_hit *hit)
{
    if (found->n_readings == READINGS_MAX || found->n_rounds == ROUNDS_MAX) {
        found->hits.is_incomplete = true;
        return;
    }
    found->readings[found->n_readings++] = (struct reading){.hit = hit};
}

/* --- Questions --- */

bool found_videos_have(struct found_videos *found, uint64_t broadcast)
{
    const struct transcript_hit *hit = hit_of(found, broadcast);
    if (hit == NULL || hit->is_certain) {
        return hit != NULL;
    }
    const struct reading *reading = reading_of(found, hit);
    if (reading != NULL) {
        return reading->passages != NULL;
    }
    if (found->n_checked == CHECKED_MAX) {
        found->hits.is_incomplete = true;
        return false;
    }
    found->n_checked++;
    add_reading(found, hit);
    return false;
}

void found_videos_need_passages(struct found_videos *found, uint64_t broadcast)
{
    const struct transcript_hit *hit = hit_of(found, broadcast);
    if (hit != NULL && reading_of(found, hit) == NULL) {
        add_reading(found, hit);
    }
}

json_t *found_videos_add_passages(struct found_videos *found, uint64_t broadcast, json_t *video)
{
    const struct reading *reading = reading_of(found, hit_of(found, broadcast));
    if (reading == NULL || reading->passages == NULL) {
        return video;
    }
    return json_with_field(video, "passages", json_incref(reading->passages));
}

bool found_videos_are_incomplete(const struct found_videos *found)
{
    return found->hits.is_incomplete;
}

/* --- Reading --- */

bool found_videos_have_unread(const struct found_videos *found)
{
    return found->n_read < found->n_readings;
}

void found_videos_read_next(struct found_videos *found)
{
    struct reading *reading = &found->readings[found->n_read++];
    const int rc = passages_of_video(&found->finder, found->views, found->channel, reading->hit,
                                     &reading->passages);
    found->hits.is_incomplete |= rc != 0 && rc != WEIR_ENOTFOUND;
    found->n_rounds += !found_videos_have_unread(found);
}

static void forget(struct found_videos *found, uint64_t broadcast)
{
    struct transcript_hit *hit = hit_of(found, broadcast);
    struct reading *reading = reading_of(found, hit);
    if (hit != NULL) {
        hit->is_certain = false;
    }
    if (reading != NULL && reading < &found->readings[found->n_read]) {
        reading->hit = NULL;
    }
}

void found_videos_note_lifecycle(struct found_videos *found, const struct view_event *event)
{
    const struct lifecycle_outcome *outcome = event->outcome;
    if (outcome->removed || outcome->changed_track || outcome->changed_cues) {
        forget(found, outcome->broadcast);
        forget(found, outcome->other_with_cues);
    }
    for (const struct lifecycle_copy *copy = outcome->copies; copy != NULL; copy = copy->next) {
        forget(found, copy->broadcast);
    }
}
