#include "nodes/ingest/udp/stage_routes.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/address.h"
#include "base/text/strbuf.h"
#include "base/text/url.h"
#include "media/input/whip/sdp.h"
#include "nodes/ingest/udp/gathering.h"

#define RETRY_NS 3000000000ULL /* after a gathering that has found nothing */

struct page_name {
    char text[3 * ADDRESS_TEXT_MAX];
};

struct page_routes {
    struct stage_routes *all;
    unsigned n_uses; /* pages behind one address share it */
    struct page_name name;
    struct gathering *gathering; /* NULL: it has ended */
    uint64_t gathered_ns;
    struct candidate candidates[SDP_CANDIDATES_MAX];
    size_t n_candidates;
};

/* --- Gathering --- */

static void on_gathered(void *data, const struct candidates *chosen, const struct candidates *all)
{
    struct page_routes *page = data;
    (void)all;
    assert(chosen->n <= SDP_CANDIDATES_MAX);
    page->gathering = NULL;
    page->gathered_ns = env_now_ns(page->all->node->env);
    page->n_candidates = chosen->n;
    memcpy(page->candidates, chosen->at, chosen->n * sizeof(chosen->at[0]));
    if (!stage_routes_are_pending(page->all)) {
        page->all->gathered(page->all->data);
    }
}

/* Without the page's port, which changes with each of its connections. False: it is too long. */
static bool name_of(const Weir__StagePairsPage *page, struct page_name *ret_name)
{
    const struct url_host peer = url_host(page->peer);
    return str_format(ret_name->text, sizeof(ret_name->text), "%.*s\n%s\n%s", (int)peer.len,
                      peer.name, page->site_host, page->asked_host);
}

static bool is_worth_keeping(const struct page_routes *page)
{
    return page->gathering != NULL || page->n_candidates > 0 ||
           env_now_ns(page->all->node->env) - page->gathered_ns < RETRY_NS;
}

static struct page_routes *find(struct page_routes *const *pages, size_t n,
                                const struct page_name *name)
{
    for (size_t i = 0; i < n; i++) {
        if (pages[i] != NULL && strcmp(pages[i]->name.text, name->text) == 0 &&
            is_worth_keeping(pages[i])) {
            return pages[i];
        }
    }
    return NULL;
}

static struct page_routes *page_new(struct stage_routes *routes, const Weir__StagePairsPage *wanted,
                                    const struct page_name *name)
{
    const struct gathering_request request = {wanted->peer, wanted->site_host, wanted->asked_host};
    struct page_routes *page = malloc(sizeof(*page));
    if (page == NULL) {
        return NULL;
    }
    *page = (struct page_routes){.all = routes, .name = *name};
    page->gathering = gathering_start(routes->node, &request, on_gathered, page);
    if (page->gathering == NULL) {
        free(page);
        return NULL;
    }
    return page;
}

/* `taken` are the `n` that the request has named before it. */
static struct page_routes *take(struct stage_routes *routes, const Weir__StagePairsPage *wanted,
                                struct page_routes *const *taken, size_t n)
{
    struct page_name name;
    if (!name_of(wanted, &name)) {
        return NULL;
    }
    struct page_routes *page = find(routes->pages, routes->n, &name);
    if (page == NULL) {
        page = find(taken, n, &name);
    }
    if (page == NULL) {
        page = page_new(routes, wanted, &name);
    }
    if (page != NULL) {
        page->n_uses++;
    }
    return page;
}

void stage_routes_update(struct stage_routes *routes, const Weir__StagePairsRequest *request)
{
    struct page_routes *pages[STAGE_PAGES_MAX] = {NULL};
    assert(request->n_pages <= STAGE_PAGES_MAX);
    for (size_t i = 0; i < request->n_pages; i++) {
        pages[i] = take(routes, request->pages[i], pages, i);
    }
    stage_routes_close(routes);
    for (; routes->n < request->n_pages; routes->n++) {
        routes->pages[routes->n] = pages[routes->n];
    }
}

bool stage_routes_are_pending(const struct stage_routes *routes)
{
    for (size_t i = 0; i < routes->n; i++) {
        if (routes->pages[i] != NULL && routes->pages[i]->gathering != NULL) {
            return true;
        }
    }
    return false;
}

void stage_routes_close(struct stage_routes *routes)
{
    while (routes->n > 0) {
        struct page_routes *page = routes->pages[--routes->n];
        if (page != NULL && --page->n_uses == 0) {
            gathering_cancel(page->gathering);
            free(page);
        }
    }
}

/* --- The reply --- */

struct routes_message {
    Weir__StagePairsRoutes routes;
    Weir__StagePairsCandidate candidates[2 * SDP_CANDIDATES_MAX];
    Weir__StagePairsCandidate *list[2 * SDP_CANDIDATES_MAX];
};

static void add_candidates(const struct page_routes *page, bool is_tcp, struct routes_message *m)
{
    for (size_t i = 0; i < page->n_candidates; i++) {
        Weir__StagePairsCandidate *c = &m->candidates[m->routes.n_candidates];
        weir__stage_pairs_candidate__init(c);
        c->host = message_text(page->candidates[i].host);
        c->port = page->candidates[i].port;
        c->is_tcp = is_tcp;
        m->list[m->routes.n_candidates++] = c;
    }
}

static void describe(const struct page_routes *page, bool has_tcp, struct routes_message *m)
{
    weir__stage_pairs_routes__init(&m->routes);
    m->routes.candidates = m->list;
    m->routes.is_pending = page != NULL && page->gathering != NULL;
    if (page == NULL) {
        return;
    }
    add_candidates(page, false, m);
    if (has_tcp) {
        add_candidates(page, true, m);
    }
}

void stage_routes_reply(const struct stage_routes *routes, bool has_tcp, uint64_t process,
                        struct incoming *call)
{
    Weir__StagePairsReply reply = WEIR__STAGE_PAIRS_REPLY__INIT;
    struct routes_message messages[STAGE_PAGES_MAX];
    Weir__StagePairsRoutes *list[STAGE_PAGES_MAX];
    for (size_t i = 0; i < routes->n; i++) {
        describe(routes->pages[i], has_tcp, &messages[i]);
        list[i] = &messages[i].routes;
    }
    reply.routes = list;
    reply.n_routes = routes->n;
    reply.process = process;
    call_reply(call, &reply.base);
}
