#include "nodes/relay/cores/scrape.h"

#include <stdlib.h>

#include "net/json/grow.h"
#include "nodes/program/metrics_page.h"
#include "nodes/relay/cores/metrics_sum.h"
#include "nodes/relay/cores/shared.h"

#define TIMEOUT_MS  3000
#define WAITING_MAX 64
#define N_ROWS      (2 * CONFIG_PROCESSES_MAX)

struct source {
    struct scrape *scrape;
    bool is_used;
    struct config_address socket;
    struct http_body *text; /* the last answer; NULL: none */
    struct http_call *call; /* NULL: none runs */
};

struct scrape {
    struct http_client *client;
    scrape_render_fn render_own;
    void *data;
    json_t *ended; /* the counters of processes that have ended */
    unsigned n_calls;
    /* One round runs at a time, for the first n_in_round requests. Later ones need newer values. */
    struct http_exchange *waiting[WAITING_MAX]; /* NULL: the client is gone */
    unsigned n_waiting, n_in_round;
    struct source sources[N_ROWS];
};

static json_t *add_rendered(json_t *sum, struct bytes *text)
{
    sum = json_unless_failed(sum, bytes_error(text));
    sum = metrics_sum_add(sum, text->data, text->len, METRICS_ALL);
    bytes_reset(text);
    return sum;
}

/* NULL: out of memory. */
static struct http_body *render(const struct scrape *scrape)
{
    json_t *sum = json_object();
    struct bytes text;
    bytes_init(&text, METRICS_PAGE_BYTES_MAX);
    scrape->render_own(scrape->data, &text);
    sum = add_rendered(sum, &text);
    metrics_sum_render(scrape->ended, &text);
    sum = add_rendered(sum, &text);
    for (unsigned row = 0; row < N_ROWS; row++) {
        const struct http_body *own = scrape->sources[row].text;
        if (own != NULL) {
            sum = metrics_sum_add(sum, own->data, own->len, METRICS_ALL);
        }
    }
    metrics_sum_render(sum, &text);
    json_decref(sum);
    if (sum == NULL || bytes_error(&text) != 0) {
        bytes_close(&text);
        return NULL;
    }
    return http_body_new(text.data, text.len);
}

static void answer_round(struct scrape *scrape)
{
    struct http_body *body = render(scrape);
    for (; scrape->n_in_round > 0; scrape->n_in_round--) {
        struct http_exchange *ex = scrape->waiting[0];
        scrape->n_waiting--;
        for (unsigned i = 0; i < scrape->n_waiting; i++) {
            scrape->waiting[i] = scrape->waiting[i + 1];
        }
        if (ex != NULL && body != NULL) {
            http_respond(ex, 200, METRICS_PAGE_TYPE, "", http_body_ref(body));
        } else if (ex != NULL) {
            http_respond_text(ex, 500, "metrics: out of memory\n");
        }
    }
    http_body_unref(body);
}

static void on_text(void *data, int status, struct http_body *body);

static void begin_round(struct scrape *scrape)
{
    scrape->n_in_round = scrape->n_waiting;
    for (unsigned row = 0; row < N_ROWS; row++) {
        struct source *source = &scrape->sources[row];
        const struct http_call_options request = {.method = "GET",
                                                  .host = source->socket.host,
                                                  .path = SHARED_METRICS_PATH,
                                                  .timeout_ms = TIMEOUT_MS,
                                                  .response_max = METRICS_PAGE_BYTES_MAX};
        if (source->is_used &&
            http_call(scrape->client, &request, on_text, source, &source->call, NULL) == 0) {
            scrape->n_calls++;
        }
    }
}

static void advance(struct scrape *scrape)
{
    while (scrape->n_calls == 0 && scrape->n_waiting > 0) {
        if (scrape->n_in_round > 0) {
            answer_round(scrape);
        } else {
            begin_round(scrape);
        }
    }
}

static void on_text(void *data, int status, struct http_body *body)
{
    struct source *source = data;
    source->call = NULL;
    if (status == 200 && body != NULL) {
        http_body_unref(source->text);
        source->text = http_body_ref(body);
    }
    source->scrape->n_calls--;
    advance(source->scrape);
}

static void on_gone(void *data, struct http_exchange *ex)
{
    struct scrape *scrape = data;
    for (unsigned i = 0; i < scrape->n_waiting; i++) {
        if (scrape->waiting[i] == ex) {
            scrape->waiting[i] = NULL;
        }
    }
}

void scrape_respond(struct scrape *scrape, struct http_exchange *ex)
{
    if (scrape->n_waiting == WAITING_MAX) {
        http_respond_text(ex, 503, "too many requests for metrics are waiting\n");
        return;
    }
    scrape->waiting[scrape->n_waiting++] = ex;
    http_on_abort(ex, on_gone, scrape);
    if (scrape->n_in_round == 0) { /* else a round runs, or is being answered */
        advance(scrape);
    }
}

void scrape_add(struct scrape *scrape, unsigned row, const struct config_address *socket)
{
    scrape->sources[row] = (struct source){.scrape = scrape, .is_used = true, .socket = *socket};
}

void scrape_remove(struct scrape *scrape, unsigned row)
{
    struct source *source = &scrape->sources[row];
    if (source->text != NULL) {
        /* After a failure, the counters begin again, as after a restart. */
        json_t *ended = metrics_sum_add(scrape->ended, source->text->data, source->text->len,
                                        METRICS_WITHOUT_GAUGES);
        scrape->ended = ended != NULL ? ended : json_object();
        http_body_unref(source->text);
    }
    if (source->call != NULL) {
        http_call_cancel(source->call);
        scrape->n_calls--;
    }
    *source = (struct source){0};
    advance(scrape);
}

int scrape_new(struct env *env, scrape_render_fn render_own, void *data, struct scrape **ret_scrape,
               struct error *err)
{
    struct scrape *scrape = calloc(1, sizeof(*scrape));
    if (scrape != NULL) {
        scrape->render_own = render_own;
        scrape->data = data;
        scrape->ended = json_object();
    }
    if (scrape == NULL || scrape->ended == NULL ||
        http_client_new(env, &scrape->client, NULL) != 0) {
        scrape_free(scrape);
        return error_set(err, WEIR_ENOMEM, "metrics: out of memory");
    }
    *ret_scrape = scrape;
    return 0;
}

void scrape_close(struct scrape *scrape)
{
    if (scrape->client != NULL) {
        http_client_free(scrape->client);
        scrape->client = NULL;
    }
}

void scrape_free(struct scrape *scrape)
{
    if (scrape != NULL) {
        scrape_close(scrape);
        json_decref(scrape->ended);
        free(scrape);
    }
}
