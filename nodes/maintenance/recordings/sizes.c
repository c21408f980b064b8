/* The call `recording_sizes`. */
#include <stdlib.h>

#include "base/text/strbuf.h"
#include "nodes/maintenance/recordings/recordings_priv.h"
#include "nodes/runtime/calls/calls.h"
#include "views/recording/use.h"

#define CLIPPED_PER_TURN 16

/* A call that is being served, on its own fiber. */
struct listing {
    struct list link;
    struct fiber *fiber;
    struct retention *retention;
    struct incoming *in;
    const Weir__RecordingSizesRequest *request;
};

int sizes_add(struct survey *s, uint32_t partition, const Weir__RecordingSizesReply *reply)
{
    for (size_t i = 0; i < reply->n_recordings; i++) {
        const Weir__RecordingSize *m = reply->recordings[i];
        struct old *o = survey_add(s);
        if (o == NULL) {
            return WEIR_ENOMEM;
        }
        *o = (struct old){.broadcast = m->broadcast,
                          .bytes = m->bytes,
                          .ended_ms = m->ended_ms,
                          .trash_offset = m->trash_offset,
                          .cache_bytes = m->cache_bytes,
                          .used_ms = m->used_ms,
                          .is_of_clips = m->broadcast == 0};
        /* A home that still has fewer partitions would make recordings count twice. */
        if (!str_copy(o->channel, sizeof(o->channel), m->channel) ||
            homes_partition(s->node->homes, m->channel) != partition) {
            return WEIR_EPROTO;
        }
        if (m->owner[0] == '\0' || !str_copy(o->owner, sizeof(o->owner), m->owner)) {
            site_size_find_owner(s->node, o);
        }
    }
    return 0;
}

/* --- The home's side --- */

static int send_reply(struct incoming *in, const struct survey *s)
{
    Weir__RecordingSizesReply reply = WEIR__RECORDING_SIZES_REPLY__INIT;
    Weir__ErasurePreviewReply erased = WEIR__ERASURE_PREVIEW_REPLY__INIT;
    if (s->proposed != NULL) {
        survey_count_erased(s, &erased);
        reply.erased = &erased;
    }
    Weir__RecordingSize *sizes = calloc(s->n + 1, sizeof(*sizes));
    reply.recordings = calloc(s->n + 1, sizeof(Weir__RecordingSize *));
    int rc = sizes != NULL && reply.recordings != NULL ? 0 : WEIR_ENOMEM;
    for (size_t i = 0; rc == 0 && i < s->n; i++) {
        struct old *o = &s->list[i];
        if (o->deletes || (s->proposed != NULL && s->site.retain_gib == 0)) {
            continue;
        }
        weir__recording_size__init(&sizes[i]);
        sizes[i].channel = o->channel;
        sizes[i].owner = o->owner;
        sizes[i].broadcast = o->broadcast;
        sizes[i].ended_ms = o->ended_ms;
        sizes[i].bytes = o->bytes;
        sizes[i].trash_offset = o->trash_offset;
        sizes[i].cache_bytes = o->evicts ? 0 : o->cache_bytes;
        sizes[i].used_ms = o->used_ms;
        reply.recordings[reply.n_recordings++] = &sizes[i];
    }
    if (rc == 0) {
        call_reply(in, &reply.base);
    }
    free(reply.recordings);
    free(sizes);
    return rc;
}

static int add_clips(void *data, const char *channel, int64_t bytes)
{
    struct survey *s = data;
    if (homes_partition(s->node->homes, channel) != s->partition) {
        return 0;
    }
    struct old *o = survey_add(s);
    if (o == NULL) {
        return WEIR_ENOMEM;
    }
    *o = (struct old){.bytes = (uint64_t)bytes, .ended_ms = RETENTION_IN_USE};
    if (!str_copy(o->channel, sizeof(o->channel), channel)) {
        return WEIR_ECORRUPT;
    }
    site_size_find_owner(s->node, o);
    return 0;
}

static int list_clips(struct survey *s, uint32_t first_partition)
{
    const struct node *node = s->node;
    struct lifecycle_place place = {.partition = first_partition};
    for (;;) {
        int rc = fiber_sleep(0);
        if (rc != 0 || s->site.retain_gib == 0 ||
            place.partition >= views_partitions(node->views, VIEW_LIFECYCLE)) {
            return rc;
        }
        rc = storage_kept_by_clips(node->views, &place, CLIPPED_PER_TURN, add_clips, s);
        if (rc < 0) {
            return rc;
        }
        if (rc == 0) {
            const uint32_t next = place.partition + homes_partitions(node->homes);
            place = (struct lifecycle_place){.partition = next};
        }
    }
}

static int list_recordings(struct survey *s)
{
    const uint32_t first_partition = s->place.partition;
    int rc = 0;
    do {
        rc = fiber_sleep(0);
        if (rc != 0) {
            return rc;
        }
        rc = survey_page(s);
    } while (rc > 0);
    if (rc < 0) {
        return rc;
    }
    survey_choose(s);
    return list_clips(s, first_partition);
}

static void serve(void *data)
{
    struct listing l = *(const struct listing *)data;
    struct survey survey;
    l.fiber = fiber_current();
    survey_init(&survey, l.retention, l.request->partition);
    survey_propose(&survey, l.request->proposed);
    list_push_back(&l.retention->listings, &l.link);
    const int rc = list_recordings(&survey);
    list_remove(&l.link);
    if (rc != 0 || !views_current(survey.node->views) || send_reply(l.in, &survey) != 0) {
        call_fail(l.in, WEIR_EUNAVAILABLE);
    }
    free(survey.list);
}

static void on_request(void *data, struct incoming *in, const void *request)
{
    struct listing l = {.retention = data, .in = in, .request = request};
    const int rc = fiber_start(l.retention->recordings->node->env, serve, &l);
    if (rc != 0) {
        call_fail(in, rc);
    }
}

void sizes_open(struct retention *r)
{
    list_init(&r->listings);
    call_serve(r->recordings->node, &weir__recording_sizes_request__descriptor, on_request, r);
}

void sizes_close(struct retention *r)
{
    while (!list_empty(&r->listings)) {
        fiber_cancel(
            list_entry(r->listings.next, struct listing, link)->fiber); /* it only sleeps */
    }
}
