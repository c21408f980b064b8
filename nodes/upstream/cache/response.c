#include "nodes/upstream/cache/response.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/param.h>

#include "base/crc32c.h"
#include "net/http/relayed.h"
#include "nodes/upstream/cache/ffmpeg.h"
#include "nodes/upstream/cache/from_parent.h"
#include "nodes/upstream/forward/headers.h"
#include "nodes/upstream/forward/outbound.h"

#define AGE_BYTES     112 /* with the other lines for relays */
#define AGE_UNWRITTEN UINT64_MAX
#define NUMBER_MAX    UINT32_MAX
#define NS_PER_MS     1000000u
#define NS_PER_S      1000000000u
#define TAG_DIGITS    16

/* What Cache-Control, Vary and some other fields say. */
struct rules {
    const char *mark; /* of a protected answer: it replaces Cache-Control; NULL: none */
    bool is_from_parent, has_right;
    uint64_t right;
    bool is_stated, is_private, no_store, no_cache;
    bool varies_by_coding, varies_by_login, is_gzip;
    int64_t max_age_s, shared_max_age_s; /* negative: absent */
};

static uint64_t number_of(const char *text)
{
    unsigned long long number = text[0] >= '0' && text[0] <= '9' ? strtoull(text, NULL, 10) : 0;
    return number < NUMBER_MAX ? number : NUMBER_MAX;
}

static bool is_named(const char *item, const char *name)
{
    size_t len = strcspn(item, "=, \t");
    return len == strlen(name) && strncasecmp(item, name, len) == 0;
}

static void read_directive(const char *item, struct rules *rules)
{
    const char *value = item + strcspn(item, "=,");
    value += strspn(value, "=\"");
    rules->is_stated = true;
    rules->is_private |= is_named(item, "private");
    rules->no_store |= is_named(item, "no-store");
    rules->no_cache |= is_named(item, "no-cache");
    if (is_named(item, "max-age")) {
        rules->max_age_s = (int64_t)number_of(value);
    } else if (is_named(item, "s-maxage")) {
        rules->shared_max_age_s = (int64_t)number_of(value);
    } else if (is_named(item, "right") && rules->mark != NULL) {
        rules->has_right = strspn(value, "0123456789abcdef") == TAG_DIGITS;
        rules->right = strtoull(value, NULL, 16);
    }
}

static void read_varying_field(const char *item, struct rules *rules)
{
    if (is_named(item, "accept-encoding")) {
        rules->varies_by_coding = true;
    } else if (is_named(item, "cookie") || is_named(item, "authorization")) {
        rules->varies_by_login = true;
    } else {
        rules->is_private = true; /* the cache keeps no variants */
    }
}

static struct rules rules_of(const struct http_head *head)
{
    struct rules rules = {
        .mark = http_head_field(head, HTTP_RELAY_CACHING), .max_age_s = -1, .shared_max_age_s = -1};
    const char *caching = rules.mark != NULL ? HTTP_RELAY_CACHING : "cache-control";
    for (unsigned i = 0; i < head->n_fields; i++) {
        const char *name = head->text + head->fields[i].name;
        const char *value = head->text + head->fields[i].value;
        size_t len = 0;
        for (const char *item; (item = headers_next_item(&value, &len)) != NULL;) {
            if (strcasecmp(name, caching) == 0) {
                read_directive(item, &rules);
            } else if (strcasecmp(name, "vary") == 0) {
                read_varying_field(item, &rules);
            }
        }
        if (strcasecmp(name, "content-encoding") == 0) {
            rules.is_gzip = strcmp(head->text + head->fields[i].value, "gzip") == 0;
            rules.is_private |= !rules.is_gzip;
        }
        rules.is_private |= strcasecmp(name, "set-cookie") == 0;
    }
    return rules;
}

/* An error that must not be stored still goes to the requests that wait. Else each failure of a
 * popular object would send all its viewers to the cluster. */
static bool is_shareable(const struct cache_object *object, int status, const struct rules *rules)
{
    if (rules->is_private || (rules->is_gzip && !object->reload.has_msn)) {
        return false;
    }
    if (rules->mark != NULL && object->kind != CACHE_VIDEO &&
        !(object->is_for_admitted && rules->has_right)) {
        return false;
    }
    if (status >= 400 && status < 600) {
        return object->kind != CACHE_PAGE || status != 429; /* the limit of one viewer's address */
    }
    return (status == 200 || status == 204) && rules->is_stated && !rules->no_store;
}

/* A channel's object has a listed type, whichever hop has sent it. NULL: none. */
static const char *content_type_of(const struct cache_object *object, const struct http_head *head)
{
    bool is_from_tree = object->kind != CACHE_PAGE && object->path.channel[0] != '\0';
    return is_from_tree ? from_parent_content_type(head) : http_head_field(head, "content-type");
}

/* Anybody can ask for the next part too early. The error would be wrong a moment later. */
static bool may_appear_soon(const struct cache_object *object)
{
    return cache_object_is(object, EDGE_PART) || cache_object_is(object, EDGE_SEGMENT) ||
           cache_object_is(object, EDGE_INIT) || object->reload.has_msn;
}

static uint64_t lifetime_ns_of(const struct rules *rules)
{
    int64_t s = rules->shared_max_age_s >= 0 ? rules->shared_max_age_s : rules->max_age_s;
    return rules->no_cache || rules->no_store || s < 0 ? 0 : (uint64_t)s * NS_PER_S;
}

static void limit_parent(struct rules *rules, const struct cache_object *object, int status)
{
    int64_t max_s = from_parent_lifetime_max_s(object, status);
    rules->is_from_parent = true;
    rules->max_age_s = MIN(rules->max_age_s, max_s);
    rules->shared_max_age_s = MIN(rules->shared_max_age_s, max_s);
}

static uint64_t age_ns_of(const struct http_head *head)
{
    const char *exact = http_head_field(head, OUTBOUND_AGE_HEADER);
    const char *age = http_head_field(head, "age");
    if (exact != NULL) {
        return number_of(exact) * NS_PER_MS;
    }
    return age != NULL ? number_of(age) * NS_PER_S : 0;
}

/* 0: no tag of a node. */
static uint64_t tag_of(const struct http_head *head)
{
    const char *tag = http_head_field(head, "etag");
    bool is_own = tag != NULL && tag[0] == '"' &&
                  strspn(tag + 1, "0123456789abcdef") == TAG_DIGITS &&
                  strcmp(tag + 1 + TAG_DIGITS, "\"") == 0;
    return is_own ? strtoull(tag + 1, NULL, 16) : 0;
}

static struct cache_response *allocate(const void *headers, size_t n, const char *content_type)
{
    struct cache_response *r = malloc(sizeof(*r) + n + AGE_BYTES + strlen(content_type) + 1);
    if (r == NULL) {
        return NULL;
    }
    *r = (struct cache_response){.refs = 1, .n_header_bytes = n, .written_age_s = AGE_UNWRITTEN};
    r->content_type = r->headers + n + AGE_BYTES;
    memcpy(r->content_type, content_type, strlen(content_type) + 1);
    if (n > 0) {
        memcpy(r->headers, headers, n);
    }
    return r;
}

/* Only the lifetime stays of what a parent has written. Without any directive, caches would guess
 * one. */
static void put_caching(const char *name, const struct rules *rules, struct bytes *out)
{
    uint64_t lifetime_s = lifetime_ns_of(rules) / NS_PER_S;
    bytes_printf(out, "%s: ", name);
    if (rules->has_right) {
        bytes_printf(out, "right=%016" PRIx64 ", ", rules->right);
    }
    if (lifetime_s == 0) {
        bytes_printf(out, "%s\r\n", rules->no_store ? "no-store" : "no-cache");
        return;
    }
    bytes_printf(out, "public, max-age=");
    if (rules->max_age_s >= 0 && rules->max_age_s < rules->shared_max_age_s) {
        bytes_printf(out, "%" PRId64 ", s-maxage=", rules->max_age_s); /* browsers get no purges */
    }
    bytes_printf(out, "%" PRIu64 ", %s\r\n", lifetime_s,
                 lifetime_s == FROM_PARENT_IMMUTABLE_S ? "immutable" : "stale-while-revalidate=0");
}

static void put_mark(const struct rules *rules, struct bytes *out)
{
    if (rules->is_from_parent) {
        put_caching(HTTP_RELAY_CACHING, rules, out);
    } else {
        bytes_printf(out, HTTP_RELAY_CACHING ": %s\r\n", rules->mark);
    }
}

static void put_fields_of_parent(const struct http_head *head, const struct rules *rules,
                                 struct bytes *out)
{
    if (rules->mark != NULL) {
        bytes_printf(out, "Cache-Control: private, no-store\r\n");
    } else {
        put_caching("Cache-Control", rules, out);
    }
    from_parent_put_fields(head, out);
}

static struct cache_response *allocate_for(const struct http_head *head, const struct rules *rules,
                                           const char *content_type)
{
    static const char *const rewritten[] = {"etag",
                                            "accept-ranges",
                                            "vary",
                                            "content-encoding",
                                            "age",
                                            OUTBOUND_AGE_HEADER,
                                            OUTBOUND_PASSED_ON_HEADER,
                                            HTTP_RELAY_CACHING,
                                            CACHE_FFMPEG_HEADER,
                                            NULL};
    struct bytes lines;
    bytes_init(&lines, 2 * HTTP_HEAD_MAX);
    if (rules->mark != NULL) {
        put_mark(rules, &lines);
    }
    size_t n_mark_bytes = lines.len;
    if (rules->is_from_parent) {
        put_fields_of_parent(head, rules, &lines);
    } else {
        headers_put_answer(head, rewritten, &lines);
    }
    if (rules->varies_by_login) {
        bytes_printf(&lines, "Vary: Authorization, Cookie\r\n");
    }
    struct cache_response *r = NULL;
    if (bytes_error(&lines) == 0) {
        r = allocate(lines.data, lines.len, content_type != NULL ? content_type : "");
    }
    if (r != NULL) {
        r->n_mark_bytes = n_mark_bytes;
    }
    bytes_close(&lines);
    return r;
}

int cache_response_new(const struct cache_object *object, const struct http_head *head,
                       bool is_from_parent, const struct cache_response *earlier, uint64_t since_ns,
                       struct cache_response **ret_response)
{
    bool confirms = head->status == 304 && earlier != NULL;
    int status = confirms ? earlier->status : head->status;
    struct rules rules = rules_of(head);
    if (is_from_parent) {
        limit_parent(&rules, object, status);
    }
    if (!is_shareable(object, status, &rules)) {
        return WEIR_EINVAL;
    }
    struct cache_response *r = allocate_for(
        head, &rules, confirms ? earlier->content_type : content_type_of(object, head));
    if (r == NULL) {
        return WEIR_ENOMEM;
    }
    bool is_error = status >= 400;
    r->status = status;
    r->right = rules.right;
    r->body = confirms ? http_body_ref(earlier->body) : NULL;
    r->tag = confirms ? earlier->tag : tag_of(head);
    r->is_text = rules.varies_by_coding;
    r->arrives_as_gzip = rules.is_gzip;
    r->is_for_anonymous = rules.varies_by_login || (is_error && object->kind != CACHE_VIDEO);
    r->is_only_for_ffmpeg = http_head_field(head, CACHE_FFMPEG_HEADER) != NULL;
    r->born_ns = since_ns - age_ns_of(head);
    r->lifetime_ns = is_error && may_appear_soon(object) ? 0 : lifetime_ns_of(&rules);
    r->is_storable = r->lifetime_ns > 0 || (!is_error && r->tag != 0);
    *ret_response = r;
    return 0;
}

/* A node's tag of media is its CRC-32C, followed by its size. */
struct cache_response *cache_response_join(struct cache_response *const *parts, unsigned n)
{
    const struct cache_response *first = parts[0];
    size_t size = 0;
    uint32_t crc = 0;
    for (unsigned i = 0; i < n; i++) {
        size_t len = parts[i]->body->len;
        if (parts[i]->status != 200 || len == 0 || (uint32_t)parts[i]->tag != len ||
            parts[i]->n_mark_bytes != first->n_mark_bytes) {
            return NULL;
        }
        crc = crc32c_combine(crc, (uint32_t)(parts[i]->tag >> 32), len);
        size += len;
    }
    uint8_t *bytes = size > 0 ? malloc(size) : NULL;
    struct http_body *body = bytes != NULL ? http_body_new(bytes, size) : NULL;
    struct cache_response *r = allocate(first->headers, first->n_header_bytes, first->content_type);
    if (body == NULL || r == NULL) {
        http_body_unref(body);
        free(r);
        return NULL;
    }
    for (unsigned i = 0; i < n; i++) {
        bytes = mempcpy(bytes, parts[i]->body->data, parts[i]->body->len);
    }
    r->status = 200;
    r->n_mark_bytes = first->n_mark_bytes;
    r->body = body;
    r->tag = (uint64_t)crc << 32 | (uint32_t)size;
    r->is_storable = true;
    r->born_ns = first->born_ns;
    r->lifetime_ns = first->lifetime_ns;
    return r;
}

struct cache_response *cache_response_with_state(const struct cache_response *r,
                                                 const struct cache_response *newer)
{
    if (cache_response_is_protected(r) != cache_response_is_protected(newer) ||
        r->is_only_for_ffmpeg != newer->is_only_for_ffmpeg) {
        return NULL;
    }
    struct cache_response *made = allocate(r->headers, r->n_header_bytes, r->content_type);
    if (made == NULL) {
        return NULL;
    }
    made->status = r->status;
    made->n_mark_bytes = r->n_mark_bytes;
    made->is_text = r->is_text;
    made->is_storable = r->is_storable;
    made->is_for_anonymous = r->is_for_anonymous;
    made->is_only_for_ffmpeg = r->is_only_for_ffmpeg;
    made->lifetime_ns = r->lifetime_ns;
    made->body = http_body_ref(newer->body);
    made->tag = newer->tag;
    made->born_ns = newer->born_ns;
    made->position = newer->position;
    return made;
}

struct cache_response *cache_response_ref(struct cache_response *r)
{
    r->refs++;
    return r;
}

void cache_response_unref(struct cache_response *r)
{
    if (r != NULL && --r->refs == 0) {
        http_body_unref(r->body);
        free(r);
    }
}

bool cache_response_is_fresh(const struct cache_response *r, uint64_t now_ns)
{
    return now_ns - r->born_ns < r->lifetime_ns;
}

size_t cache_response_size(const struct cache_response *r)
{
    size_t size = sizeof(*r) + r->n_header_bytes + AGE_BYTES + sizeof(*r->body) + r->body->len;
    if (r->body->gzip != NULL) {
        return size + r->body->gzip->len;
    }
    return r->is_text ? size + r->body->len : size;
}

static void write_age(struct cache_response *r, bool to_relay, uint64_t now_ns)
{
    char *line = r->headers + r->n_header_bytes;
    uint64_t age_ns = now_ns - r->born_ns, age_s = age_ns / NS_PER_S;
    if (to_relay) {
        (void)snprintf(
            line, AGE_BYTES, "Age: %" PRIu64 "\r\n" OUTBOUND_AGE_HEADER ": %" PRIu64 "\r\n%s",
            age_s, age_ns / NS_PER_MS, r->status == 503 ? OUTBOUND_PASSED_ON_HEADER ": 1\r\n" : "");
        r->written_age_s = AGE_UNWRITTEN;
    } else if (age_s == 0) {
        line[0] = '\0';
        r->written_age_s = 0;
    } else if (age_s != r->written_age_s) {
        (void)snprintf(line, AGE_BYTES, "Age: %" PRIu64 "\r\n", age_s);
        r->written_age_s = age_s;
    }
}

void cache_response_send(struct cache_response *r, struct http_exchange *ex, bool to_relay,
                         bool with_mark, uint64_t now_ns)
{
    const char *headers = with_mark ? r->headers : r->headers + r->n_mark_bytes;
    write_age(r, to_relay, now_ns);
    if (r->is_only_for_ffmpeg) {
        cache_keep_for_ffmpeg(ex);
    }
    if (r->status != 200) {
        http_respond(ex, r->status, r->content_type, headers, http_body_ref(r->body));
        return;
    }
    const struct http_entity entity = {.body = http_body_ref(r->body),
                                       .content_type = r->content_type,
                                       .headers = headers,
                                       .tag = r->tag,
                                       .compress = r->is_text};
    http_respond_entity(ex, &entity);
}
