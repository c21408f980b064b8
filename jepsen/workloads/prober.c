#include "jepsen/workloads/prober.h"

#include <inttypes.h>
#include <stdio.h>

#include "base/text/strbuf.h"

#define TIMEOUT_MS 500
#define PAUSE_NS   UINT64_C(100000000) /* check/probes.c counts probes at this pace */
#define ROUNDS_MAX 20

static bool is_gone(int status)
{
    return status == 404 || status == 410;
}

static void describe(const struct editor_removal *r, char *out, size_t size)
{
    (void)snprintf(out, size, ":channel %u, :broadcast \"%s\", :msn %" PRIu64, r->channel,
                   r->broadcast, r->msn);
}

static void finish(struct prober *pr)
{
    char removal[96], served[16 * RELAYS_MAX] = "";
    size_t n = 0;
    bool nodes_refuse = true;
    for (unsigned i = 0; i < pr->n_requests; i++) {
        const struct prober_request *q = &pr->requests[i];
        if (!q->host->relay) {
            nodes_refuse = nodes_refuse && is_gone(q->status);
        } else if (q->status == 200) {
            n += str_print(served + n, sizeof(served) - n, "%s\"%s\"", n > 0 ? " " : "",
                           q->host->name);
        }
    }
    if (pr->removal == pr->n_settled && (n == 0 || ++pr->n_rounds == ROUNDS_MAX)) {
        pr->n_settled++;
        pr->n_rounds = 0;
    }
    describe(editor_removal(pr->stage->editor, pr->removal), removal, sizeof(removal));
    process_end(pr->p, HISTORY_OK, NULL, "{%s, :served [%s], :nodes-refuse %s}", removal, served,
                nodes_refuse ? "true" : "false");
    pr->p->next_ns = stage_now_ns(pr->stage) + PAUSE_NS;
}

static void on_answer(void *data, int status, struct http_body *body)
{
    struct prober_request *q = data;
    (void)body;
    q->status = status;
    if (--q->prober->n_open == 0) {
        finish(q->prober);
    }
}

static void ask(struct prober *pr, const struct host *host, const char *path)
{
    struct prober_request *q = &pr->requests[pr->n_requests++];
    *q = (struct prober_request){.prober = pr, .host = host};
    pr->n_open++;
    web_get(pr->stage->web, host, path, TIMEOUT_MS, on_answer, q);
}

void prober_next(struct prober *pr)
{
    const struct hosts *h = run_hosts(pr->stage->run);
    unsigned n = editor_n_removals(pr->stage->editor);
    char removal[96];
    if (n == 0) {
        return;
    }
    /* Old removals get a share: a relay may be cut off for long, or fill its cache again. */
    bool is_next = pr->n_settled < n && run_random(pr->stage->run, 4) != 0;
    pr->removal = is_next ? pr->n_settled : (unsigned)run_random(pr->stage->run, n);
    const struct editor_removal *r = editor_removal(pr->stage->editor, pr->removal);
    describe(r, removal, sizeof(removal));
    process_invoke(pr->p, "probe", "{%s}", removal);
    pr->n_requests = 0;
    for (unsigned i = 0; i < h->founders; i++) {
        ask(pr, &h->at[i], r->path);
    }
    for (unsigned i = 0; i < h->n_relays; i++) {
        ask(pr, &h->relays[i], r->path);
    }
}
