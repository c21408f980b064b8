#include "nodes/edge/listings/json.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "media/package/rendition.h"
#include "net/json/grow.h"
#include "nodes/edge/listings/profiles.h"
#include "nodes/runtime/json/dump.h"
#include "nodes/services/viewers/viewers.h"
#include "nodes/site/channel_look.h"
#include "nodes/site/channel_settings.h"
#include "views/accounts/standing.h"
#include "views/follows/follows.h"
#include "views/ledger/ledger.h"

struct http_body *edge_json_body(json_t *value)
{
    char *text = value != NULL ? json_dump_printable(value) : NULL;
    json_decref(value);
    return text != NULL ? http_body_new((uint8_t *)text, strlen(text)) : NULL;
}

void edge_send_json(struct http_exchange *ex, struct http_body *body)
{
    const struct http_entity entity = {.body = body,
                                       .content_type = "application/json",
                                       .headers = "Cache-Control: no-cache\r\n" EDGE_CORS,
                                       .compress = true};
    http_respond_entity(ex, &entity);
}

void edge_answer_json(struct http_exchange *ex, json_t *answer)
{
    struct http_body *body = edge_json_body(answer);
    if (body == NULL) {
        edge_fail(ex, WEIR_ENOMEM, "answer");
        return;
    }
    edge_send_json(ex, body);
}

json_t *edge_thumb_json(const char *channel, uint64_t broadcast)
{
    return json_sprintf("/hls/%s/%016" PRIx64 "/thumb.jpg", channel, broadcast);
}

json_t *edge_tags_json(const struct account_channel *a)
{
    json_t *tags = json_array();
    for (uint32_t i = 0; i < a->n_tags; i++) {
        tags = json_with_element(tags, json_string(a->tags[i]));
    }
    return tags;
}

void edge_display_name(struct views *views, const char *user, char ret_name[NAME_LEN_MAX + 1])
{
    struct account_user u;
    bool found = user[0] != '\0' && accounts_user(views, user, &u) == 0;
    (void)snprintf(ret_name, NAME_LEN_MAX + 1, "%s", found ? u.display_name : user);
}

json_t *edge_channel_json(const struct edge *e, const struct account_channel *a)
{
    struct views *views = e->node->views;
    char owner[NAME_LEN_MAX + 1];
    uint64_t subscribers = 0, followers = 0;
    bool closed = accounts_channel_state(views, a) == ACCOUNT_CLOSED;
    edge_display_name(views, a->owner, owner);
    (void)follows_count(views, FOLLOWS_OF_CHANNEL, a->name, &followers);
    (void)ledger_subs_running(views, a->name, env_wall_ms(e->node->env), &subscribers);
    json_t *json =
        json_pack("{s:s, s:s, s:s, s:s, s:s, s:o, s:s, s:I, s:s, s:I, s:I, s:b, s:o}", "name",
                  a->name, "owner", a->owner, "title", a->title, "category", a->category,
                  "language", a->language, "tags", edge_tags_json(a), "description", a->description,
                  "created_ms", (json_int_t)a->created_ms, "owner_display_name", owner,
                  "subscribers", (json_int_t)subscribers, "followers", (json_int_t)followers,
                  "closed", closed, "settings", channel_settings_json(e->node, a->name, true));
    json = channel_look_add(e->node, a, json);
    return json;
}

static void put_renditions(const struct edge *e, const struct lifecycle_channel *c,
                           struct bytes *out)
{
    const char *separator = "";
    for (unsigned i = 0; i < c->n_renditions; i++) {
        const struct lifecycle_rendition *r = c->renditions[i];
        if (lifecycle_rendition_current(c, r) && rendition_of(r->name).kind != RENDITION_CAPTIONS) {
            bytes_printf(out,
                         "%s{\"name\":\"%s\",\"width\":%" PRIu32 ",\"height\":%" PRIu32
                         ",\"frame_rate\":%" PRIu32 ".%03" PRIu32 ",\"bandwidth\":%" PRIu32
                         ",\"codecs\":\"%s\"}",
                         separator, r->name, r->width, r->height, r->frame_rate_milli / 1000,
                         r->frame_rate_milli % 1000, edge_live_bandwidth(e, c, r), r->codecs);
            separator = ",";
        }
    }
}

void edge_stream_put(const struct edge *e, const struct lifecycle_channel *c, struct bytes *out)
{
    const struct edge_profile *profile = edge_profile(e->profiles, c->name);
    const struct lifecycle_broadcast *b = &c->broadcast;
    bytes_printf(out,
                 "{\"channel\":\"%s\",\"broadcast\":\"%016" PRIx64 "\",\"started_ms\":%" PRId64
                 ",\"ready\":%s,\"playlist\":\"/hls/%s/master.m3u8\",\"renditions\":[",
                 c->name, b->id, c->since_ms, edge_live_ready(c) ? "true" : "false", c->name);
    put_renditions(e, c, out);
    bytes_printf(out, "],\"thumbnail\":");
    if (b->thumbnail.object.size > 0) {
        bytes_printf(out, "\"/hls/%s/%016" PRIx64 "/thumb.jpg\"", c->name, b->id);
    } else {
        bytes_printf(out, "null");
    }
    if (lifecycle_is_rerun(b)) {
        bytes_printf(out, ",\"rerun\":true");
    }
    bytes_printf(out, ",\"viewers\":%" PRIu64 "%s", viewers_count(e->viewers, c->name),
                 profile != NULL ? "," : "}");
    if (profile != NULL) {
        bytes_put(out, profile->json + 1, strlen(profile->json) - 1); /* goes on after its "{" */
    }
}
