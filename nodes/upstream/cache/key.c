#include "nodes/upstream/cache/key.h"

#include <ctype.h>
#include <inttypes.h>
#include <stdarg.h>
#include <string.h>

#include "base/text/strbuf.h"
#include "media/package/omission.h"
#include "net/http/streamed.h"
#include "nodes/upstream/cache/ffmpeg.h"

#define ORIGIN_MAX 300
#define VIDEO_ROOT "/hls"

/* False: the key is too long. */
__attribute__((format(printf, 2, 3))) static bool append(struct cache_key *key, const char *fmt,
                                                         ...)
{
    size_t used = strlen(key->text), room = sizeof(key->text) - used;
    va_list args;
    va_start(args, fmt);
    bool fits = str_vformat(key->text + used, room, fmt, args);
    va_end(args);
    return fits;
}

/* --- Video --- */

bool cache_key_of_video(const char *path, struct cache_key *ret_key)
{
    struct cache_object *object = &ret_key->object;
    *object = (struct cache_object){.kind = CACHE_VIDEO};
    const char *ticket = NULL;
    if (!edge_path_parse(path, &object->path)) {
        return false;
    }
    /* Without its ticket, an object has one path, and it is short. */
    size_t n = edge_path_ticket(path, &ticket);
    const char *rest = n > 0 ? ticket + n : path + strlen(VIDEO_ROOT);
    (void)stpcpy(stpcpy(ret_key->text, VIDEO_ROOT), rest);
    enum edge_target target = object->path.target;
    return target != EDGE_INSTANT && target != EDGE_EXPORT && target != EDGE_CLIP_VIDEO;
}

static bool append_reload(struct cache_key *key, const struct edge_reload *reload)
{
    const char *skip = reload->skip ? "&_HLS_skip=YES" : "";
    if (reload->has_part) {
        return append(key, "?_HLS_msn=%" PRIu64 "&_HLS_part=%" PRIu32 "%s", reload->msn,
                      reload->part, skip);
    }
    if (reload->has_msn) {
        return append(key, "?_HLS_msn=%" PRIu64 "%s", reload->msn, skip);
    }
    return !reload->skip || append(key, "?_HLS_skip=YES");
}

bool cache_key_set_reload(struct cache_key *key, const struct edge_reload *reload)
{
    key->object.reload = *reload;
    key->text[strcspn(key->text, "?")] = '\0';
    if (!append_reload(key, reload)) {
        return false;
    }
    const char separator = strchr(key->text, '?') != NULL ? '&' : '?';
    return !key->object.is_for_ffmpeg ||
           append(key, "%c" CACHE_FFMPEG_PARAMETER "=" CACHE_FFMPEG_VALUE, separator);
}

/* Of a master playlist. False also for an invalid value, which a node must refuse. */
static bool add_options(struct http_exchange *ex, struct cache_key *key)
{
    const enum edge_target target = key->object.path.target;
    const char *omit = target == EDGE_VOD_MASTER ? http_query(ex, OMISSION_PARAMETER) : NULL;
    enum omission_kind omits = OMIT_ALL;
    bool is_tv = false;
    if (edge_profile_parse(http_query(ex, EDGE_PROFILE_PARAMETER), &is_tv) != NULL ||
        omission_parse_parameter(omit, &omits) != NULL) {
        return false;
    }
    if (is_tv && !append(key, "?" EDGE_PROFILE_PARAMETER "=tv")) {
        return false;
    }
    return omits == OMIT_ALL || append(key, "%c" OMISSION_PARAMETER "=none", is_tv ? '&' : '?');
}

/* Nodes ignore all other parameters. */
static bool add_directives(struct http_exchange *ex, struct cache_key *key)
{
    struct edge_reload reload = {0};
    bool is_live = key->object.path.target == EDGE_PLAYLIST;
    if (!is_live && key->object.path.target != EDGE_VOD_PLAYLIST) {
        return true;
    }
    if (edge_reload_parse(is_live ? http_query(ex, "_HLS_msn") : NULL,
                          is_live ? http_query(ex, "_HLS_part") : NULL, http_query(ex, "_HLS_skip"),
                          &reload) != NULL) {
        return false;
    }
    key->object.is_for_ffmpeg = is_live && cache_is_from_ffmpeg(ex);
    return cache_key_set_reload(key, &reload);
}

/* --- The page and the API --- */

static bool add_path(const struct http_exchange *ex, struct cache_key *key)
{
    char origin[ORIGIN_MAX] = "", target[HTTP_LINE_MAX];
    if (key->object.kind == CACHE_PAGE && !http_origin(ex, origin, sizeof(origin))) {
        return false;
    }
    if (http_target(ex, target, sizeof(target)) < 0) {
        return false;
    }
    size_t len = strcspn(target, "?");
    key->object.target_at = (unsigned)strlen(origin);
    return len < CACHE_KEY_MAX / 2 && append(key, "%s%.*s", origin, (int)len, target);
}

/* The first pair of the encoded query with this name; NULL: none. */
static const char *find_pair(const char *query, const char *name, size_t name_len, size_t *ret_len)
{
    while (*query != '\0') {
        *ret_len = strcspn(query, "&");
        if (strcspn(query, "=&") == name_len && strncmp(query, name, name_len) == 0) {
            return query;
        }
        query += *ret_len + (query[*ret_len] == '&');
    }
    return NULL;
}

/* False with any other parameter: a newer node may know it. */
static bool add_parameters(const struct http_exchange *ex, const char *names, struct cache_key *key)
{
    const struct http_head *head = http_request_head(ex);
    const char *query = head->query != 0 ? head->text + head->query : "";
    size_t n_known = 0, len = 0;
    size_t n_omitted = 0;
    if (key->rule.is_for_admitted &&
        find_pair(query, CACHE_TICKET_PARAMETER, strlen(CACHE_TICKET_PARAMETER), &len) != NULL) {
        n_omitted = len + 1;
    }
    for (; *names != '\0'; names += strspn(names, " ")) {
        size_t name_len = strcspn(names, " ");
        const char *pair = find_pair(query, names, name_len, &len);
        names += name_len;
        if (pair == NULL) {
            continue;
        }
        if (!append(key, "%c%.*s", n_known == 0 ? '?' : '&', (int)len, pair)) {
            return false;
        }
        n_known += len + 1;
    }
    return n_known + n_omitted >= strlen(query);
}

/* Nodes accept names in either case, and purges name them in lower case. */
static bool take_name(const char *name, struct cache_object *object)
{
    size_t len = strcspn(name, "/");
    if (len > EDGE_CHANNEL_MAX) {
        return false;
    }
    for (size_t i = 0; i < len; i++) {
        object->path.channel[i] = (char)tolower((unsigned char)name[i]);
    }
    return true;
}

/* False: the name is too long, or empty. */
static bool find_name(struct http_exchange *ex, const struct cache_rule *rule,
                      struct cache_object *object)
{
    if (rule->name_at > 0) {
        return take_name(http_path(ex) + rule->name_at, object);
    }
    if (rule->kind != CACHE_STATE) {
        return true;
    }
    const char *channel = http_query(ex, "channel");
    return channel == NULL || (take_name(channel, object) && object->path.channel[0] != '\0');
}

bool cache_key_of(struct http_exchange *ex, const struct cache_rule *rule,
                  struct cache_key *ret_key)
{
    const char *path = http_path(ex);
    if (http_request_head(ex)->upgrade && http_header(ex, "http2-settings") == NULL) {
        return false;
    }
    ret_key->rule = *rule;
    if (rule->kind == CACHE_VIDEO) {
        if (!cache_key_of_video(path, ret_key)) {
            return false;
        }
        return edge_target_is_master(ret_key->object.path.target) ? add_options(ex, ret_key)
                                                                  : add_directives(ex, ret_key);
    }
    ret_key->object =
        (struct cache_object){.kind = rule->kind, .is_for_admitted = rule->is_for_admitted};
    ret_key->text[0] = '\0';
    return find_name(ex, rule, &ret_key->object) && add_path(ex, ret_key) &&
           (rule->parameters == NULL || add_parameters(ex, rule->parameters, ret_key));
}
