/* The call `recording_sizes`. */
#include <stdlib.h>

#include "base/text/strbuf.h"
#include "nodes/maintenance/recordings/recordings_priv.h"
#include "nodes/runtime/calls/calls.h"

struct listing {
    struct list link;
    struct work work;
    struct incoming *in;
    struct survey survey;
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
                          .trash_offset = m->trash_offset};
        /* A home that still has fewer partitions would make recordings count twice. */
        if (!str_copy(o->channel, sizeof(o->channel), m->channel) ||
            homes_partition(s->node->homes, m->channel) != partition) {
            return WEIR_EPROTO;
        }
    }
    return 0;
}

/* --- The home's side --- */

static int send_reply(struct incoming *in, const struct survey *s)
{
    Weir__RecordingSizesReply reply = WEIR__RECORDING_SIZES_REPLY__INIT;
    Weir__RecordingSize *sizes = calloc(s->n + 1, sizeof(*sizes));
    reply.recordings = calloc(s->n + 1, sizeof(Weir__RecordingSize *));
    int rc = sizes != NULL && reply.recordings != NULL ? 0 : WEIR_ENOMEM;
    for (size_t i = 0; rc == 0 && i < s->n; i++) {
        struct old *o = &s->list[i];
        if (o->deletes) {
            continue;
        }
        weir__recording_size__init(&sizes[i]);
        sizes[i].channel = o->channel;
        sizes[i].broadcast = o->broadcast;
        sizes[i].ended_ms = o->ended_ms;
        sizes[i].bytes = o->bytes;
        sizes[i].trash_offset = o->trash_offset;
        reply.recordings[reply.n_recordings++] = &sizes[i];
    }
    if (rc == 0) {
        call_reply(in, &reply.base);
    }
    free(reply.recordings);
    free(sizes);
    return rc;
}

/* The end of the call frees the listing. */
static void end_listing(struct listing *l, bool is_complete)
{
    const struct survey survey = l->survey;
    list_remove(&l->link);
    work_close(&l->work);
    if (!is_complete || send_reply(l->in, &survey) != 0) {
        call_fail(l->in, WEIR_EUNAVAILABLE);
    }
    free(survey.list);
}

static void list_page(struct work *work)
{
    struct listing *l = work->data;
    int rc = survey_page(&l->survey);
    if (rc > 0) {
        work_start(work, 0, list_page);
        return;
    }
    survey_choose(&l->survey);
    end_listing(l, rc == 0 && views_current(l->survey.node->views));
}

static void on_request(void *data, struct incoming *in, const void *request)
{
    struct retention *r = data;
    const Weir__RecordingSizesRequest *m = request;
    struct listing *l = call_state(in, sizeof(*l));
    if (l == NULL) {
        return;
    }
    if (work_init(r->recordings->node->env, &l->work) != 0) {
        call_fail(in, WEIR_ENOMEM);
        return;
    }
    l->in = in;
    l->work.data = l;
    survey_init(&l->survey, r, m->partition);
    list_push_back(&r->listings, &l->link);
    work_start(&l->work, 0, list_page);
}

void sizes_open(struct retention *r)
{
    list_init(&r->listings);
    call_serve(r->recordings->node, &weir__recording_sizes_request__descriptor, on_request, r);
}

void sizes_close(struct retention *r)
{
    while (!list_empty(&r->listings)) {
        end_listing(list_entry(r->listings.next, struct listing, link), false);
    }
}
