#include "nodes/commands/cluster/problems.h"

#include <string.h>
#include <sys/param.h>

#include "clients/blocking/log.h"
#include "clients/cli/admin.h"
#include "nodes/runtime/json/problems.h"

#define QUESTION_BYTES_MAX 64
#define LINKS_SHOWN_MAX    20

static int take_reply(void *data, const struct frame *reply)
{
    json_t **by_node = data;
    *by_node = problems_json_merge(*by_node, reply);
    return 0;
}

static void ask_brokers(struct ask *a, json_t **by_node)
{
    const Weir__ClusterDescribe head = WEIR__CLUSTER_DESCRIBE__INIT;
    struct bytes body;
    bytes_init(&body, QUESTION_BYTES_MAX);
    problems_put_question(&body);
    for (unsigned i = 0; i < a->n_nodes && bytes_error(&body) == 0; i++) {
        struct blocking_request request = {.type = BROKER_CLUSTER_DESCRIBE,
                                           .expected = BROKER_CLUSTER,
                                           .head = &head.base,
                                           .attachment = body.data,
                                           .attachment_len = body.len,
                                           .timeout_ms =
                                               MIN(a->cluster->timeout_ms, ASK_MINORITY_MS),
                                           .take = take_reply,
                                           .data = by_node,
                                           .wait = &a->wait};
        if (a->nodes[i].ready && a->nodes[i].status != WEIR_ETIMEOUT) {
            (void)blocking_request(a->nodes[i].links[0].link, &request); /* 0.4 may refuse it */
        }
    }
    bytes_close(&body);
}

json_t *cluster_problems_ask(struct ask *a)
{
    json_t *by_node = json_object();
    ask_brokers(a, &by_node);
    json_t *all = problems_json_rows(by_node);
    json_decref(by_node);
    return all;
}

void cluster_problems_print(const json_t *problems)
{
    unsigned n_links = 0;
    if (json_array_size(problems) > 0) {
        printf("\n");
    }
    for (size_t i = 0; i < json_array_size(problems); i++) {
        const json_t *p = json_array_get(problems, i);
        bool is_link = strcmp(admin_text(p, "kind"), problem_kind_name(PROBLEM_LINK)) == 0;
        n_links += is_link;
        if (!is_link || n_links <= LINKS_SHOWN_MAX) {
            printf("%-8s %s: %s\n", admin_flag(p, "failure") ? "problem" : "warning",
                   admin_text(p, "node"), admin_text(p, "text"));
        }
    }
    if (n_links > LINKS_SHOWN_MAX) {
        printf("%u more bad links; --json lists them\n", n_links - LINKS_SHOWN_MAX);
    }
}

bool cluster_problems_have_failure(const json_t *problems)
{
    for (size_t i = 0; i < json_array_size(problems); i++) {
        if (admin_flag(json_array_get(problems, i), "failure")) {
            return true;
        }
    }
    return false;
}
