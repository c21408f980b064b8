#include "nodes/services/transcripts/transcripts.h"

#include <stdlib.h>

#include "base/logging.h"
#include "nodes/services/transcripts/feed.h"
#include "views/text.h"

struct transcripts {
    struct node *node;
    struct transcript_feed *feed;
    sqlite3 *db; /* empty and in memory: the loop needs a tokenizer of its own */
    struct search_text *text;
};

struct transcript_search {
    struct transcript_job job;
    struct transcripts *transcripts;
    transcripts_cb cb; /* NULL: it is cancelled */
    void *data;
};

/* --- The service --- */

static void transcripts_free(struct transcripts *t)
{
    search_text_close(t->text);
    (void)sqlite3_close(t->db);
    free(t);
}

static int set_up(struct transcripts *t, struct error *err)
{
    const struct search_file in_memory = {.kind = &transcript_index_kind, .env = t->node->env};
    int rc = search_file_create(&in_memory, &t->db, err);
    if (rc != 0) {
        return rc;
    }
    rc = search_text_open(t->db, &t->text);
    if (rc != 0) {
        return error_set(err, rc, "SQLite has no FTS5, or no memory is left");
    }
    return transcript_feed_new(t->node, &t->feed, err);
}

int transcripts_start(struct node *node, void **ret_state, struct error *err)
{
    struct error why = {0};
    struct transcripts *t = calloc(1, sizeof(*t));
    if (t == NULL) {
        return error_set(err, WEIR_ENOMEM, "no memory for the search of transcripts");
    }
    t->node = node;
    if (set_up(t, &why) != 0) {
        log_warn("search_unavailable", "reason=" LOG_Q, why.text);
        transcripts_free(t);
        t = NULL;
    }
    node->transcripts = t;
    *ret_state = t;
    return 0;
}

void transcripts_stop(void *state, void (*cb)(void *data), void *data)
{
    struct transcripts *t = state;
    if (t == NULL) {
        cb(data);
        return;
    }
    t->node->transcripts = NULL;
    transcript_feed_free(t->feed, cb, data);
    transcripts_free(t);
}

struct search_text *transcripts_text(const struct transcripts *t)
{
    return t->text;
}

/* --- Channels --- */

bool transcripts_choose_channels(const struct transcripts *t, struct transcript_query *query,
                                 bool (*wants)(void *data, const char *channel), void *data)
{
    const struct map *channels = &transcript_feed_catalog(t->feed)->channels;
    if (query->n_channels + channels->n > TRANSCRIPT_CHANNELS_MAX) {
        return false;
    }
    MAP_FOREACH(it, channels)
    {
        const struct catalog_channel *c = container_of(it, struct catalog_channel, link);
        if (wants(data, c->name)) {
            text_copy(query->channels[query->n_channels++], sizeof(query->channels[0]), c->name);
        }
    }
    return true;
}

bool transcripts_know_channels(struct transcripts *t, uint32_t partition)
{
    transcript_feed_check_views(t->feed);
    return transcript_feed_knows(t->feed, partition);
}

/* --- Searches --- */

/* Drops the hits of videos that are gone, and notes where the index lags. */
static void compare_with_catalog(struct transcript_feed *feed, struct transcript_job *job)
{
    const struct catalog *catalog = transcript_feed_catalog(feed);
    const struct transcript_query *query = &job->query;
    struct transcript_hits *hits = &job->hits;
    size_t n_kept = 0;
    transcript_feed_check_views(feed);
    for (size_t i = 0; i < hits->n; i++) {
        struct transcript_hit hit = hits->at[i];
        const struct catalog_video *video =
            catalog_video(catalog, query->channels[hit.channel], hit.broadcast);
        if (video != NULL) {
            hit.is_certain = transcript_feed_has_video(feed, video, job->n_applied);
            hit.started_ms = video->started_ms;
            hits->at[n_kept++] = hit;
        }
    }
    hits->n = n_kept;
    hits->is_incomplete |= job->status != 0;
    for (unsigned i = 0; i < query->n_channels; i++) {
        hits->is_incomplete |=
            !transcript_feed_has_channel(feed, query->channels[i], job->n_applied);
    }
}

static void on_answered(struct transcript_job *job)
{
    struct transcript_search *search = container_of(job, struct transcript_search, job);
    if (search->cb != NULL) {
        compare_with_catalog(search->transcripts->feed, job);
        search->cb(search->data, &job->hits, job->took_ns);
    } else {
        free(job->hits.at);
    }
    free(search);
}

int transcripts_search(struct transcripts *t, const struct transcript_query *query,
                       transcripts_cb cb, void *data, struct transcript_search **ret_search)
{
    struct transcript_search *search = malloc(sizeof(*search));
    if (search == NULL) {
        return WEIR_ENOMEM;
    }
    *search = (struct transcript_search){
        .job = {.cb = on_answered, .query = *query}, .transcripts = t, .cb = cb, .data = data};
    const int rc = transcript_worker_ask(transcript_feed_worker(t->feed), &search->job);
    if (rc != 0) {
        free(search);
        return rc;
    }
    *ret_search = search;
    return 0;
}

bool transcripts_withdraw(struct transcript_search *search)
{
    if (!transcript_worker_withdraw(transcript_feed_worker(search->transcripts->feed),
                                    &search->job)) {
        return false;
    }
    free(search);
    return true;
}

void transcripts_cancel(struct transcript_search *search)
{
    if (!transcripts_withdraw(search)) {
        search->cb = NULL;
    }
}
