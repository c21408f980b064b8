#include "nodes/edge/site/manifest.h"

#include <stdlib.h>

#include "media/image/logo.h"
#include "net/json/grow.h"
#include "nodes/edge/listings/json.h"
#include "nodes/edge/site/page.h"
#include "nodes/site/branding.h"

/* A request that waits for the file. */
struct waiter {
    const struct node *node;
    struct http_exchange *ex;
};

static json_t *add_setting(const struct node *node, const char *setting, json_t *members,
                           const char *member)
{
    struct site_value value;
    if (site_setting_get(node, setting, &value)) {
        members = json_with_field(members, member, json_string(value.text));
    }
    return members;
}

/* The members that replace those of the file. */
static json_t *own_members(const struct node *node)
{
    char logo[SITE_IMAGE_PATH_SIZE];
    json_t *members = json_object();
    members = add_setting(node, "name", members, "name");
    members = add_setting(node, "name", members, "short_name");
    members = add_setting(node, "welcome", members, "description");
    members = add_setting(node, "color", members, "theme_color");
    if (site_image_path(node, SITE_LOGO, logo)) {
        members = json_with_field(members, "icons",
                                  json_pack("[{s:s, s:o, s:s}]", "src", logo, "sizes",
                                            json_sprintf("%dx%d", LOGO_SIDE, LOGO_SIDE), "type",
                                            "image/webp"));
    }
    return members;
}

/* A new reference; the file itself if nothing replaces a part of it. */
static struct http_body *branded(const struct node *node, struct http_body *file)
{
    json_t *members = own_members(node);
    json_t *manifest = json_loadb((const char *)file->data, file->len, 0, NULL);
    struct http_body *body = NULL;
    if (json_object_size(members) > 0 && json_object_update(manifest, members) == 0) {
        body = edge_json_body(json_incref(manifest));
    }
    json_decref(members);
    json_decref(manifest);
    return body != NULL ? body : http_body_ref(file);
}

static void on_file(void *data, int status, struct http_body *file)
{
    struct waiter *w = data;
    if (status == 0) {
        struct http_entity entity = {.body = branded(w->node, file),
                                     .headers = "Cache-Control: no-cache\r\n" EDGE_PAGE_HEADERS};
        entity.content_type = edge_static_type(EDGE_MANIFEST, &entity.compress);
        http_respond_entity(w->ex, &entity);
    } else {
        edge_file_fail(w->ex, EDGE_MANIFEST, status);
    }
    free(w);
}

void edge_manifest_send(struct edge *e, struct http_exchange *ex)
{
    struct waiter *w = malloc(sizeof(*w));
    int rc = WEIR_ENOMEM;
    if (w != NULL) {
        *w = (struct waiter){e->node, ex};
        rc = edge_file_read(e->files, EDGE_MANIFEST, on_file, w);
    }
    if (rc != 0) {
        free(w);
        edge_file_fail(ex, EDGE_MANIFEST, rc);
    }
}
