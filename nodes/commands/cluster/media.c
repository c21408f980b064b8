/* Checks that the other nodes have replicas of a drained node's media. Each node reports for itself
 * (/internal/copies, nodes/maintenance/copies). A report counts only if it no longer lists the
 * drained node as a media holder. */
#include <jansson.h>
#include <string.h>
#include <sys/param.h>

#include "clients/cli/admin.h"
#include "nodes/commands/cluster/cluster.h"

#define COPIES_PATH "/internal/copies"
#define NO_ROUTE    404 /* no such service */
#define NO_STORING  501

struct report {
    const char *name; /* borrowed from the list of nodes */
    json_t *answer;
};

static bool holds_none(int status)
{
    return status == NO_ROUTE || status == NO_STORING;
}

/* The members as listed by the first node that answers. NULL: no answer, or no node stores
 * media. */
static json_t *ask_members(const struct cli_cluster *cluster, bool *ret_none)
{
    *ret_none = cluster->n_http == 0;
    for (unsigned i = 0; i < cluster->n_http; i++) {
        json_t *answer = NULL;
        int status = web_get(cluster, &cluster->internal[i], COPIES_PATH, &answer);
        json_t *nodes = json_incref(json_object_get(answer, "nodes"));
        json_decref(answer);
        if (status == 200 && json_is_array(nodes)) {
            return nodes;
        }
        json_decref(nodes);
        *ret_none = *ret_none || holds_none(status);
    }
    return NULL;
}

static bool counts(const struct report *s, const char *name)
{
    size_t i = 0;
    json_t *member = NULL;
    json_array_foreach(json_object_get(s->answer, "members"), i, member)
    {
        if (json_is_string(member) && strcmp(json_string_value(member), name) == 0) {
            return true;
        }
    }
    return false;
}

static bool has_its_copies(const struct cluster_media *m, const struct report *s, const char *name,
                           char *text, size_t size)
{
    if (counts(s, name) || admin_number(s->answer, "offset") < m->log_end) {
        (void)snprintf(text, size, "%s has not scanned its media yet", s->name);
        return false;
    }
    if (!admin_flag(s->answer, "whole")) {
        (void)snprintf(text, size, "%s lacks media replicas (%lld at its last scan)", s->name,
                       (long long)admin_number(s->answer, "missing"));
        return false;
    }
    return true;
}

/* 1: answered; 0: the node stores no media; negative: unknown. */
static int ask_one(const struct cluster_media *m, const struct cli_cluster *cluster, const char *at,
                   json_t **ret_answer)
{
    struct config_address address;
    char path[64];
    (void)snprintf(path, sizeof(path), COPIES_PATH "?offset=%lld", (long long)m->log_end);
    *ret_answer = NULL;
    if (config_address_parse(at, &address, NULL) != 0) {
        return WEIR_EPROTO;
    }
    int status = web_get(cluster, &address, path, ret_answer);
    if (status == 200 && *ret_answer != NULL) {
        return 1;
    }
    json_decref(*ret_answer);
    *ret_answer = NULL;
    return holds_none(status) ? 0 : WEIR_EUNAVAILABLE;
}

/* Asks all other nodes. False: one of them did not answer. */
static bool ask_others(const struct cluster_media *m, const struct cli_cluster *cluster,
                       const json_t *nodes, const char *name,
                       struct report reports[CONFIG_NODES_MAX], unsigned *ret_n, char *text,
                       size_t size)
{
    for (size_t i = 0; i < json_array_size(nodes) && *ret_n < CONFIG_NODES_MAX; i++) {
        const json_t *node = json_array_get(nodes, i);
        const char *other = json_string_value(json_object_get(node, "name"));
        const char *at = json_string_value(json_object_get(node, "at"));
        if (other == NULL || at == NULL || strcmp(other, name) == 0 ||
            admin_flag(node, "draining")) {
            continue;
        }
        int rc = ask_one(m, cluster, at, &reports[*ret_n].answer);
        if (rc < 0) {
            (void)snprintf(text, size, "%s does not report its media", other);
            return false;
        }
        reports[*ret_n].name = other;
        *ret_n += rc == 1;
    }
    return true;
}

bool cluster_media_moved(struct cluster_media *m, const struct cli_cluster *cluster,
                         const char *name, char *text, size_t size)
{
    struct report reports[CONFIG_NODES_MAX] = {0};
    unsigned n = 0;
    bool none = false;
    json_t *nodes = ask_members(cluster, &none);
    if (nodes == NULL) {
        (void)snprintf(text, size, "no node reports its media");
        return none;
    }
    bool moved = ask_others(m, cluster, nodes, name, reports, &n, text, size);
    for (unsigned i = 0; i < n && moved && !m->log_end_known; i++) {
        m->log_end = MAX(m->log_end, admin_number(reports[i].answer, "offset_now"));
    }
    m->log_end_known = m->log_end_known || moved;
    for (unsigned i = 0; i < n; i++) {
        moved = moved && has_its_copies(m, &reports[i], name, text, size);
        json_decref(reports[i].answer);
    }
    json_decref(nodes);
    return moved;
}
