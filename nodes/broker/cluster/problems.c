#include "nodes/broker/cluster/problems.h"

#include <stdlib.h>
#include <string.h>

#include "nodes/broker/broker_priv.h"
#include "nodes/homes/problems.h"

#define KEPT_BYTES_MAX (900U << 10U) /* of all reports, so that they fit into one reply */

struct problem_report {
    struct problem_report *next;
    char node[CONFIG_NAME_MAX];
    uint64_t received_ns;
    size_t len;
    uint8_t packed[]; /* a HomesReply; several in a row read as one */
};

/* Drops expired reports, and that of `node`. Returns the bytes of the others. */
static size_t prune(struct broker *b, const char *node)
{
    uint64_t now_ns = env_now_ns(b->env);
    size_t kept_bytes = 0;
    for (struct problem_report **at = &b->problems; *at != NULL;) {
        struct problem_report *report = *at;
        if (now_ns - report->received_ns > PROBLEMS_VALID_NS || strcmp(report->node, node) == 0) {
            *at = report->next;
            free(report);
        } else {
            kept_bytes += sizeof(*report) + report->len;
            at = &report->next;
        }
    }
    return kept_bytes;
}

/* A dead node causes a bad link at all others. Those must not crowd out other kinds. */
static size_t bytes_max_for(const Weir__NodeProblems *m)
{
    for (size_t i = 0; i < m->n_problems; i++) {
        if (strcmp(m->problems[i]->kind, problem_kind_name(PROBLEM_LINK)) != 0) {
            return KEPT_BYTES_MAX;
        }
    }
    return KEPT_BYTES_MAX / 2;
}

static void keep(struct broker *b, Weir__NodeProblems *m)
{
    Weir__HomesReply reply = WEIR__HOMES_REPLY__INIT;
    reply.problems = &m;
    reply.n_problems = 1;
    size_t len = weir__homes_reply__get_packed_size(&reply);
    size_t name_size = strlen(m->node) + 1;
    size_t kept_bytes = prune(b, m->node);
    if (m->n_problems == 0 || name_size > CONFIG_NAME_MAX || kept_bytes + len > bytes_max_for(m)) {
        return;
    }
    struct problem_report *report = malloc(sizeof(*report) + len);
    if (report == NULL) {
        return; /* the node repeats it */
    }
    memcpy(report->node, m->node, name_size);
    report->received_ns = env_now_ns(b->env);
    report->len = weir__homes_reply__pack(&reply, report->packed);
    report->next = b->problems;
    b->problems = report;
}

void broker_problems_answer(struct conn *c, uint64_t correlation, const Weir__HomesRequest *m)
{
    const Weir__ClusterDescription head = WEIR__CLUSTER_DESCRIPTION__INIT;
    struct broker *b = c->broker;
    if (m->own_problems != NULL) {
        keep(b, m->own_problems);
    }
    struct bytes *out = broker_conn_out(c);
    size_t start = message_begin(out, &head.base);
    if (m->wants_problems) {
        (void)prune(b, "");
        for (const struct problem_report *it = b->problems; it != NULL; it = it->next) {
            bytes_put(out, it->packed, it->len);
        }
    }
    message_end(out, start, BROKER_CLUSTER, correlation, 0);
    broker_conn_wrote(c);
}

void broker_problems_close(struct broker *b)
{
    while (b->problems != NULL) {
        struct problem_report *report = b->problems;
        b->problems = report->next;
        free(report);
    }
}
