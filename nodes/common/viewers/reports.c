#include "nodes/common/viewers/reports.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "nodes/common/relays/relays.h"
#include "nodes/common/viewers/viewers.h"
#include "views/name.h"

struct viewer_reports {
    const struct node *node;
    struct relays_listener listener;
};

/* False: the key names no channel, or a broadcast that is not live. */
static bool channel_of_key(const struct node *node, const char *key,
                           char ret_name[NAME_LEN_MAX + 1])
{
    size_t len = strcspn(key, "/");
    (void)snprintf(ret_name, NAME_LEN_MAX + 1, "%.*s", (int)len, key);
    if (len > NAME_LEN_MAX || !name_valid(ret_name)) {
        return false;
    }
    return key[len] == '\0' || viewers_is_live(node, ret_name, node_id_parse(key + len + 1));
}

/* Returns the channels' figures. `region` is NULL for a process in front of this node. */
static json_t *count_channels(const struct node *node, const char *region, json_t *channels)
{
    struct viewers *viewers = node->viewers;
    json_t *figures = json_object();
    const char *key = NULL;
    json_t *hashes = NULL;
    json_object_foreach(channels, key, hashes)
    {
        char name[NAME_LEN_MAX + 1];
        if (!channel_of_key(node, key, name)) {
            continue;
        }
        viewers_add_report(viewers, name, region, hashes);
        uint64_t all = viewers_count(viewers, name);
        uint64_t near = region != NULL ? viewers_in_region(viewers, name, region) : all;
        (void)json_object_set_new(figures, key,
                                  json_pack("[I, I]", (json_int_t)all, (json_int_t)near));
    }
    return figures;
}

static void on_message(void *data, struct relay_conn *from, const struct link_message *m)
{
    const struct node *node = ((const struct viewer_reports *)data)->node;
    if (m->type != LINK_VIEWERS) {
        return;
    }
    const struct relay_entry *relay =
        relay_list_find(relays_running(node->relays), relay_conn_name(from));
    json_t *figures = count_channels(node, relay != NULL ? relay->region : NULL,
                                     json_object_get(m->head, "channels"));
    json_t *answer = json_pack("{s:I, s:o}", "seed", (json_int_t)viewers_seed(node->viewers),
                               "channels", figures);
    if (answer != NULL) {
        (void)relay_conn_send(from, LINK_AUDIENCE, answer, NULL, 0);
    }
    json_decref(answer);
}

struct viewer_reports *viewer_reports_new(const struct node *node)
{
    struct viewer_reports *reports = calloc(1, sizeof(*reports));
    if (reports != NULL) {
        reports->node = node;
        reports->listener = (struct relays_listener){.data = reports, .message = on_message};
        relays_listen(node->relays, &reports->listener);
    }
    return reports;
}

void viewer_reports_free(struct viewer_reports *reports)
{
    if (reports != NULL) {
        relays_unlisten(&reports->listener);
        free(reports);
    }
}
