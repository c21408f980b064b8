#include "nodes/edge/site/address.h"

#include <ctype.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "base/address.h"
#include "base/text/strbuf.h"
#include "base/text/url.h"
#include "config/site_move.h"
#include "media/package/path.h"
#include "nodes/homes/homes.h"
#include "views/name.h"

#define CATEGORY  "/category/"
#define STAGE     "/-/stage/"
#define ITEM_SIZE sizeof("collection-0123456789abcdef")

size_t edge_address_len(const char *path)
{
    size_t n = strlen(path), end = n;
    while (end > 1 && strchr(".,:;!?)]'*", path[end - 1]) != NULL) {
        end--;
    }
    return end > 1 && path[end - 1] != '/' ? end : n;
}

/* Takes the name up to the next slash; "" at the end. */
static bool next_name(const char **path, const char *end, char *ret, size_t size)
{
    const char *from = *path;
    size_t n = (size_t)(end - from), len = 0;
    while (len < n && from[len] != '/') {
        len++;
    }
    if (len >= size) {
        return false;
    }
    memcpy(ret, from, len);
    ret[len] = '\0';
    *path = from + len + (len < n ? 1 : 0);
    return true;
}

static void lower(char *name)
{
    for (; *name != '\0'; name++) {
        *name = (char)tolower((unsigned char)*name);
    }
}

static const char *find_tab(const char *name)
{
    static const char *const tabs[] = {"about", "chat", "clips", "collections", "videos"};
    for (unsigned i = 0; i < sizeof(tabs) / sizeof(tabs[0]); i++) {
        if (strcasecmp(tabs[i], name) == 0) {
            return tabs[i];
        }
    }
    return NULL;
}

/* An item of the channel: `kind` is the name before its id in a page's path. */
static bool parse_item(const char *kind, const char *id, struct edge_address *a)
{
    if (strcmp(kind, "vod") == 0) {
        a->has_broadcast = true;
        return edge_broadcast_parse(id, &a->broadcast);
    }
    if (strcmp(kind, "clip") == 0) {
        a->clip = node_id_parse(id);
    } else if (strcmp(kind, "event") == 0) {
        a->event = node_id_parse(id);
    } else if (strcmp(kind, "collection") == 0) {
        a->collection = node_id_parse(id);
    }
    return a->clip != 0 || a->event != 0 || a->collection != 0;
}

/* What follows /embed/<channel>/. Changes `what`. */
static bool parse_frame(char *what, struct edge_address *a)
{
    if (what[0] == '\0') {
        return true;
    }
    if (strcmp(what, "videos") == 0 || strcmp(what, "chat") == 0) {
        a->tab = find_tab(what);
        return true;
    }
    char *dash = strchr(what, '-');
    if (dash == NULL) {
        return parse_item("vod", what, a);
    }
    *dash = '\0';
    return strcmp(what, "vod") != 0 && parse_item(what, dash + 1, a);
}

/* Names are compared without regard to capitals: people type them. */
static bool parse_channel(const char *path, const char *end, struct edge_address *a)
{
    char first[NAME_LEN_MAX + 1], name[NAME_LEN_MAX + 1], id[ITEM_SIZE];
    if (!next_name(&path, end, first, sizeof(first)) ||
        !next_name(&path, end, name, sizeof(name)) || !next_name(&path, end, id, sizeof(id)) ||
        path != end) {
        return false;
    }
    a->embed = strcmp(first, "embed") == 0 && name[0] != '\0';
    a->dock = strcmp(first, "dock") == 0 && name[0] != '\0';
    (void)snprintf(a->channel, sizeof(a->channel), "%s", a->embed || a->dock ? name : first);
    lower(a->channel);
    if (!name_valid(a->channel)) {
        return false;
    }
    if (a->embed) {
        return parse_frame(id, a);
    }
    if (id[0] != '\0') {
        return !a->dock && parse_item(name, id, a);
    }
    if (a->dock || name[0] == '\0') {
        return true;
    }
    a->tab = find_tab(name);
    return a->tab != NULL;
}

void edge_address_parse(const char *path, struct edge_address *ret)
{
    const char *end = path + edge_address_len(path);
    *ret = (struct edge_address){.place = EDGE_NOWHERE};
    if (end == path + 1) {
        ret->place = EDGE_HOME;
    } else if (strncmp(path, "/-/", 3) == 0) {
        ret->place = EDGE_SITE;
        ret->is_stage = strncmp(path, STAGE, strlen(STAGE)) == 0;
    } else if (strncmp(path, CATEGORY, strlen(CATEGORY)) == 0 && path[strlen(CATEGORY)] != '\0') {
        ret->place = EDGE_CATEGORY;
        ret->category = path + strlen(CATEGORY);
    } else if (parse_channel(path + 1, end, ret)) {
        ret->place = EDGE_CHANNEL;
    }
}

bool edge_address_is_old(const char *name)
{
    static const char *const old[] = {"account", "login", "reset", "signup", "verify"};
    for (unsigned i = 0; i < sizeof(old) / sizeof(old[0]); i++) {
        if (strcmp(old[i], name) == 0) {
            return true;
        }
    }
    return false;
}

/* The channel's item that the address names. NULL: none. */
static const char *item_of(const struct edge_address *a, uint64_t *ret_id)
{
    if (a->clip != 0) {
        *ret_id = a->clip;
        return "clip";
    }
    if (a->event != 0) {
        *ret_id = a->event;
        return "event";
    }
    if (a->collection != 0) {
        *ret_id = a->collection;
        return "collection";
    }
    *ret_id = a->broadcast;
    return a->has_broadcast ? "vod" : NULL;
}

void edge_address_path(const struct edge_address *a, bool embed,
                       char ret_path[EDGE_ADDRESS_PATH_MAX])
{
    uint64_t id = 0;
    const char *kind = item_of(a, &id);
    ret_path[0] = '\0';
    struct strbuf b = strbuf_over(ret_path, EDGE_ADDRESS_PATH_MAX);
    strbuf_printf(&b, "%s/%s", embed ? "/embed" : "", a->channel);
    if (embed && a->has_broadcast) {
        strbuf_printf(&b, "/%016" PRIx64, id);
    } else if (kind != NULL) {
        strbuf_printf(&b, "/%s%c%016" PRIx64, kind, embed ? '-' : '/', id);
    } else if (a->tab != NULL && (a->embed || !embed)) { /* a page's tab embeds the channel */
        strbuf_printf(&b, "/%s", a->tab);
    }
}

bool edge_address_is_chat(const struct edge_address *a)
{
    return a->dock || (a->embed && a->tab != NULL && strcmp(a->tab, "chat") == 0);
}

/* --- The site --- */

/* The site may have moved to https since the link was made, so only the host decides. */
static bool is_at(const char *host, size_t n, const char *name)
{
    return strlen(name) == n && strncasecmp(host, name, n) == 0;
}

static bool is_of_node(const char *host, size_t n, const struct config_node *node)
{
    return (node->public_url[0] != '\0' && is_at(host, n, url_after_http(node->public_url))) ||
           is_at(host, n, ADDRESS_TEXT(node->http.host, node->http.port)) ||
           is_at(host, n, ADDRESS_TEXT(node->https.host, node->https.port));
}

const char *edge_site_path(const struct node *node, const char *site, const char *url)
{
    const struct config *config = node->config;
    const char *host = url_after_http(url);
    if (host == NULL) {
        return NULL;
    }
    size_t n = strcspn(host, "/?#");
    bool found = is_at(host, n, url_after_http(site));
    for (unsigned i = 0; config_former_url(config, i) != NULL && !found; i++) {
        found = is_at(host, n, url_after_http(config_former_url(config, i)));
    }
    for (uint32_t i = 0; i < config->n_nodes && !found; i++) {
        found = is_of_node(host, n, &config->nodes[i]);
    }
    for (uint32_t i = 0; i < homes_fronts(node->homes) && !found; i++) {
        const struct front_node *front = homes_front_at(node->homes, i);
        found = front != NULL && is_of_node(host, n, &front->node);
    }
    return found ? host + n : NULL;
}
