#include "nodes/edge/library/found.h"

#include <stdlib.h>

#include "net/json/grow.h"

#define CHECKED_MAX 64 /* videos of one request whose hits are compared with the view */

static int compare_hits(const void *left, const void *right)
{
    const struct transcript_hit *a = left, *b = right;
    return (a->broadcast > b->broadcast) - (a->broadcast < b->broadcast);
}

int found_videos_open(struct found_videos *found, const struct node *node,
                      const struct endpoint_call *call, struct transcript_hits *hits)
{
    *found = (struct found_videos){.is_incomplete = hits->is_incomplete,
                                   .views = node->views,
                                   .channel = call->name,
                                   .hits = hits};
    if (hits->n == 0) {
        return 0;
    }
    qsort(hits->at, hits->n, sizeof(hits->at[0]), compare_hits);
    return passage_finder_open(&found->finder, transcripts_text(node->transcripts),
                               http_query(call->ex, "q"), TRANSCRIPT_PREFIX_LETTERS);
}

void found_videos_close(struct found_videos *found)
{
    passage_finder_close(&found->finder);
}

/* NULL: none. */
static const struct transcript_hit *hit_of(const struct found_videos *found, uint64_t broadcast)
{
    const struct transcript_hit key = {.broadcast = broadcast};
    if (found->hits->n == 0) {
        return NULL;
    }
    return bsearch(&key, found->hits->at, found->hits->n, sizeof(key), compare_hits);
}

/* NULL: the view has none. */
static json_t *passages_of(struct found_videos *found, const struct transcript_hit *hit)
{
    json_t *passages = NULL;
    const int rc = passages_of_video(&found->finder, found->views, found->channel, hit, &passages);
    found->is_incomplete |= rc != 0 && rc != WEIR_ENOTFOUND;
    return passages;
}

bool found_videos_have(struct found_videos *found, uint64_t broadcast)
{
    const struct transcript_hit *hit = hit_of(found, broadcast);
    if (hit == NULL || hit->is_certain) {
        return hit != NULL;
    }
    if (found->n_checked == CHECKED_MAX) {
        found->is_incomplete = true;
        return false;
    }
    found->n_checked++;
    json_t *passages = passages_of(found, hit);
    const bool has_passages = passages != NULL;
    json_decref(passages);
    return has_passages;
}

json_t *found_videos_add_passages(struct found_videos *found, uint64_t broadcast, json_t *video)
{
    const struct transcript_hit *hit = hit_of(found, broadcast);
    json_t *passages = hit != NULL ? passages_of(found, hit) : NULL;
    return passages != NULL ? json_with_field(video, "passages", passages) : video;
}
