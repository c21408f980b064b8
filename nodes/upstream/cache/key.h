/* The name under which requests share an answer. Pure. */
#ifndef NODES_UPSTREAM_CACHE_KEY_H
#define NODES_UPSTREAM_CACHE_KEY_H

#include "media/package/path.h"
#include "net/http.h"

#define CACHE_KEY_MAX          1024
#define CACHE_TICKET_PARAMETER "ticket"

enum cache_kind {
    CACHE_VIDEO, /* below /hls/ */
    CACHE_FILE,  /* pictures, and the page's files with a hash in their names */
    /* The page and public lists. Their text depends on the host. Each use needs a node's
     * confirmation, so they do not go through other relays. */
    CACHE_PAGE,
    /* State of a channel or the site, for a request that accepts an age of a second. */
    CACHE_STATE,
};

struct cache_object {
    enum cache_kind kind;
    /* Of other kinds than CACHE_VIDEO only `channel`: the name whose purge removes it, or "". */
    struct edge_path path;
    struct edge_reload reload;
    unsigned target_at;   /* where the path and the query begin in the key's text */
    bool is_for_admitted; /* as in its rule */
    bool is_for_ffmpeg;   /* see ffmpeg.h */
};

/* What the endpoint's row says. */
struct cache_rule {
    enum cache_kind kind;
    /* Where the path has the name whose purge removes the answer. 0: nowhere; for CACHE_STATE, it
     * is then the parameter `channel`, if there is one. */
    unsigned name_at;
    const char *parameters; /* between blanks; NULL: the answer does not depend on the query */
    /* CACHE_STATE as those see it who have the right. The parameter `ticket` is not in the key. */
    bool is_for_admitted;
};

struct cache_key {
    struct cache_rule rule; /* set by cache_key_of */
    struct cache_object object;
    /* For CACHE_PAGE the origin; then the path, and the parameters that count, in a fixed order. */
    char text[CACHE_KEY_MAX];
};

/* For a GET or HEAD. False: the request must be forwarded. */
bool cache_key_of(struct http_exchange *ex, const struct cache_rule *rule,
                  struct cache_key *ret_key);
/* For a path below /hls/, without a query. */
bool cache_key_of_video(const char *path, struct cache_key *ret_key);
/* Replaces the directives in the key of a playlist. False: the key is too long. */
bool cache_key_set_reload(struct cache_key *key, const struct edge_reload *reload);

static inline bool cache_object_is(const struct cache_object *object, enum edge_target target)
{
    return object->kind == CACHE_VIDEO && object->path.target == target;
}

#endif
