/* The call `erasure_preview`: a round of retention under other limits, which only counts. */
#include <stdlib.h>

#include "nodes/maintenance/recordings/recordings_priv.h"
#include "nodes/runtime/calls/calls.h"

struct preview {
    struct list link;
    struct incoming *in;
    struct fanout *fanout;
    struct survey survey;
    Weir__ErasurePreviewReply erased;
    int error;
};

/* The end of the call frees the preview. */
static void end_preview(struct preview *p, int error)
{
    const Weir__ErasurePreviewReply reply = p->erased;
    list_remove(&p->link);
    fanout_cancel(&p->fanout);
    free(p->survey.list);
    if (error != 0) {
        call_fail(p->in, error);
    } else {
        call_reply(p->in, &reply.base);
    }
}

static bool wants_partition(void *data, uint32_t partition)
{
    const struct survey *s = &((const struct preview *)data)->survey;
    return s->channel == NULL || homes_partition(s->node->homes, s->channel) == partition;
}

static void on_sizes(void *data, uint32_t partition, int rc, const void *message)
{
    struct preview *p = data;
    const Weir__RecordingSizesReply *reply = message;
    if (rc != 0 || reply->erased == NULL || sizes_add(&p->survey, partition, reply) != 0) {
        p->error = WEIR_EUNAVAILABLE;
        return;
    }
    p->erased.recordings += reply->erased->recordings;
    p->erased.bytes += reply->erased->bytes;
}

static void on_all_sizes(void *data)
{
    struct preview *p = data;
    survey_choose_by_size(&p->survey);
    survey_count_erased(&p->survey, &p->erased);
    end_preview(p, p->error);
}

static void on_request(void *data, struct incoming *in, const void *message)
{
    struct retention *r = data;
    const Weir__ErasurePreviewRequest *m = message;
    Weir__RecordingSizesRequest request = WEIR__RECORDING_SIZES_REQUEST__INIT;
    struct preview *p = call_state(in, sizeof(*p));
    if (p == NULL) {
        return;
    }
    const struct fanout_events events = {p, wants_partition, on_sizes, on_all_sizes};
    p->in = in;
    weir__erasure_preview_reply__init(&p->erased);
    survey_init(&p->survey, r, SURVEY_ALL);
    survey_propose(&p->survey, m->proposed);
    list_push_back(&r->previews, &p->link);
    request.proposed = m->proposed;
    int rc = fanout_start(r->recordings->node, &request.base, &events, &p->fanout);
    if (rc != 0) {
        end_preview(p, rc);
    }
}

void preview_open(struct retention *r)
{
    list_init(&r->previews);
    call_serve(r->recordings->node, &weir__erasure_preview_request__descriptor, on_request, r);
}

void preview_close(struct retention *r)
{
    LIST_FOREACH_SAFE(it, next, &r->previews)
    {
        end_preview(list_entry(it, struct preview, link), WEIR_ECLOSED);
    }
}
