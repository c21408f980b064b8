#include "jepsen/control/division.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "jepsen/workloads/web.h"
#include "net/http.h"

#define PAUSE_NS   UINT64_C(250000000) /* between two nodes */
#define TIMEOUT_MS 10000

/* Over HTTP, and over the command links of chat. */
static const char *const counters[] = {"\nweir_homes_forwarded_total ",
                                       "\nweir_relay_commands_total "};

struct watched_node {
    struct division *division;
    bool is_asked, is_known;
    uint64_t count;
};

struct division {
    struct run *run;
    struct web *web;
    bool asks_directory;
    struct watched_node nodes[HOSTS_DIVIDED];
    unsigned turn;
    uint64_t due_ns;
    uint64_t forwarded;
};

struct division *division_watch(struct run *run, bool asks_directory)
{
    struct error err = {0};
    struct division *d = calloc(1, sizeof(*d));
    if (d == NULL || web_open(run, &d->web, &err) != 0) {
        abort();
    }
    d->run = run;
    d->asks_directory = asks_directory;
    return d;
}

void division_free(struct division *d)
{
    if (d != NULL) {
        web_close(d->web);
        free(d);
    }
}

static uint64_t count_in(const struct http_body *metrics)
{
    uint64_t sum = 0;
    char *text = strndup((const char *)metrics->data, metrics->len);
    for (size_t i = 0; text != NULL && i < sizeof(counters) / sizeof(counters[0]); i++) {
        const char *line = strstr(text, counters[i]);
        sum += line != NULL ? strtoull(line + strlen(counters[i]), NULL, 10) : 0;
    }
    free(text);
    return sum;
}

static void on_metrics(void *data, int status, struct http_body *body)
{
    struct watched_node *node = data;
    node->is_asked = false;
    if (status != 200 || body == NULL) {
        return;
    }
    uint64_t count = count_in(body);
    if (node->is_known && count > node->count) { /* a restarted node counts from 0 */
        node->division->forwarded += count - node->count;
    }
    node->count = count;
    node->is_known = true;
}

static void on_streams(void *data, int status, struct http_body *body)
{
    (void)data;
    (void)status;
    (void)body;
}

void division_tick(struct division *d, uint64_t now_ns)
{
    if (d == NULL || now_ns < d->due_ns) {
        return;
    }
    unsigned index = d->turn++ % HOSTS_DIVIDED;
    const struct host *host = &run_hosts(d->run)->at[index];
    struct watched_node *node = &d->nodes[index];
    d->due_ns = now_ns + PAUSE_NS;
    if (node->is_asked) {
        return;
    }
    node->division = d;
    node->is_asked = true;
    web_get(d->web, host, "/metrics", TIMEOUT_MS, on_metrics, node);
    if (d->asks_directory) {
        web_get(d->web, host, "/api/streams", TIMEOUT_MS, on_streams, NULL);
    }
}

uint64_t division_forwarded(const struct division *d)
{
    return d->forwarded;
}

/* The command prints a line for each node and snapshot: "chat-1  HOST:PORT  offset 7  same .." */
bool division_has_compared_homes(const struct hosts *h)
{
    static const char script[] = "$1 == \"env\" && / replay / { delete nodes }"
                                 " $3 == \"offset\" { nodes[$1] += $2 != \"snapshot\" }"
                                 " END { for (p in nodes) { n++; if (nodes[p] < 3) exit 1 }"
                                 " exit n == 0 }";
    char path[sizeof(h->work) + sizeof("/commands")];
    (void)snprintf(path, sizeof(path), "%s/commands", h->work);
    return hosts_run(h, (const char *const[]){"awk", script, path, NULL}) == 0;
}
