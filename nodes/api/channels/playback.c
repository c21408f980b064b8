/* What players have reported in the last hour, summed over all nodes (nodes/edge/playback). */
#include <stdio.h>

#include "nodes/api/request.h"

enum figure { VIEWING_MS, STALLED_MS, STALLS, ERRORS, STARTS, START_MS, FIGURES };

struct sums {
    json_int_t figures[FIGURES];
    int n_missing;
};

static void on_figures(void *data, int status, json_t *json)
{
    static const char *const names[FIGURES] = {
        [VIEWING_MS] = "viewing_ms", [STALLED_MS] = "stalled_ms", [STALLS] = "stalls",
        [ERRORS] = "errors",         [STARTS] = "starts",         [START_MS] = "start_ms"};
    struct sums *sums = data;
    /* 404: the node receives no reports, because it is older or lacks the role `edge`. */
    if (status != 200 && status != 404) {
        sums->n_missing++;
    }
    for (unsigned i = 0; i < FIGURES; i++) {
        sums->figures[i] += json_integer_value(json_object_get(json, names[i]));
    }
}

static void reply_sums(struct api_request *req)
{
    const struct sums *sums = req->state;
    const json_int_t *f = sums->figures;
    json_t *share = json_null(), *start_ms = json_null();
    if (f[VIEWING_MS] > 0) {
        share = json_real(1 - (double)f[STALLED_MS] / (double)f[VIEWING_MS]);
    }
    if (f[STARTS] > 0) {
        start_ms = json_integer(f[START_MS] / f[STARTS]);
    }
    api_reply(req, 200,
              json_pack("{s:o, s:I, s:I, s:I, s:I, s:I, s:o, s:i}", "stall_free", share,
                        "viewing_ms", f[VIEWING_MS], "stalled_ms", f[STALLED_MS], "stalls",
                        f[STALLS], "errors", f[ERRORS], "starts", f[STARTS], "mean_start_ms",
                        start_ms, "nodes_missing", sums->n_missing));
}

static void ask_all_nodes(struct api_request *req, const char *path)
{
    const struct config *config = req->node->config;
    struct sums *sums = api_state(req, sizeof(*sums));
    API_STEPS(req, reply_sums);
    for (uint32_t i = 0; i < config->n_nodes && sums != NULL; i++) {
        if (config->nodes[i].standing != CONFIG_NODE_GONE) {
            api_ask(req, &config->nodes[i], path, on_figures, sums);
        }
    }
}

static void get_of_site(struct api_request *req)
{
    ask_all_nodes(req, "/internal/playback");
}

static void get_of_channel(struct api_request *req)
{
    char path[NAME_LEN_MAX + 32];
    if (api_find_channel(req, NULL)) {
        (void)snprintf(path, sizeof(path), "/internal/playback?channel=%s", req->name);
        ask_all_nodes(req, path);
    }
}

const struct endpoint api_playback[] = {
    API_ROW("GET", "/api/channels/NAME/playback", API_EDITOR, get_of_channel, "",
            "stalls, start time and errors of the channel's players in the last hour"),
    API_ROW("GET", "/api/admin/playback", API_OPERATOR, get_of_site, "",
            "stalls, start time and errors of all players in the last hour"),
    {0},
};
