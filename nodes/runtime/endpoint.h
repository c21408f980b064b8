/* The HTTP interface of all roles as tables: an endpoint is a row. Routes, the rules of caches and
 * relays, /api/openapi.json and `weir node --help-api` are made from the rows. Loop thread. */
#ifndef NODES_RUNTIME_ENDPOINT_H
#define NODES_RUNTIME_ENDPOINT_H

#include "nodes/runtime/field.h"
#include "nodes/runtime/role.h"

/* What a request needs. The roles in a channel are those of NAME in the path. The cluster secret in
 * X-Weir-Secret is enough for everything. */
enum api_right {
    API_ANYONE,
    API_USER,
    API_VIP,
    API_MODERATOR,
    API_EDITOR,
    API_OWNER,
    API_STAFF,
    API_OPERATOR,
    API_RIGHTS
};
const char *api_right_name(enum api_right right);

/* Who answers. This and the next column have no default: endpoints_add refuses 0. */
enum endpoint_place {
    AT_ANY = 1, /* the node that gets the request; it may call others */
    AT_HOME,    /* a home of the channel NAME; other nodes forward the request */
    AT_CHOSEN,  /* the handler hands it to a home or the directory, by its query or body */
};

/* For the caches of relays, and of nodes that forward. Only a GET for anyone can be cached. */
enum endpoint_caching {
    UNCACHED = 1,
    CACHED_PAGE, /* these three: nodes/upstream/cache/key.h */
    CACHED_FILE,
    CACHED_VIDEO,
    NO_PURGE, /* a change that caches learn from the log, or by revalidation */
    PURGES,   /* the node that forwards this change drops the channel before it answers */
};

static inline bool endpoint_is_cached(enum endpoint_caching caching)
{
    return caching == CACHED_PAGE || caching == CACHED_FILE || caching == CACHED_VIDEO;
}

/* How a protected channel or a private site treats a GET for anyone, and a user's request. */
enum endpoint_guard {
    GUARD_WATCHERS, /* it needs the right to watch */
    GUARD_QUERY,    /* the same, for the `channel` of the query */
    GUARD_BUYERS,   /* the same, unless a subscription would give that right */
    GUARD_NONE,
};

/* Exceptions for a path. Without one, it is served on the public ports and through relays. */
enum endpoint_reach {
    REACH_INTERNAL = 1, /* also on the internal port, for commands and probes */
    REACH_PLAIN = 2,    /* https.redirect does not apply */
    REACH_NO_RELAY = 4,
};

#define ENDPOINT_ID_SIZE     41
#define ENDPOINT_BODY_MAX    16384
#define ENDPOINT_FILE_MAX    (8u << 20)
#define ENDPOINT_WEBHOOK_MAX (256u << 10) /* a file from anyone */

/* Another process reads pictures and captions. Other files are parsed on the loop. */
#define BODY_FILE(name, type, bytes)                                                               \
    REQUIRED("(" name ")", FILE, .media_type = (type), .max = (bytes))
#define SMALL_FILE(name, type) BODY_FILE(name, type, ENDPOINT_WEBHOOK_MAX)
#define PICTURE_FILE           BODY_FILE("picture", "image/*", ENDPOINT_FILE_MAX)
#define SHARED_FIELD           OPTIONAL("shared", STRING)
#define LIMIT_FIELD(most)      OPTIONAL("limit", INTEGER, .min = 1, .max = (most))
#define AFTER_FIELD            OPTIONAL("after", STRING)

struct endpoint_call {
    void *role; /* its state */
    const struct endpoint *endpoint;
    struct http_exchange *ex;
    char name[NAME_LEN_MAX + 1], id[ENDPOINT_ID_SIZE]; /* NAME and ID of the path, in lower case */
};

struct api_request;
struct socket_protocol;
/* Before the handler, the node waits for the changes that other nodes have acknowledged: in all
 * of `private`, or under NAME in another topic. */
enum endpoint_catch_up { NO_CATCH_UP, WITH_PRIVATE, WITH_ACCOUNTS, WITH_LIFECYCLE, WITH_LEDGER };

struct endpoint {
    const char *method;
    const char *path; /* a word in capitals is a parameter */
    enum api_right right;
    enum endpoint_place place;
    enum endpoint_caching caching;
    /* The handler of a request to the role `api`, which has checked the right
     * (nodes/api/request.h). */
    void (*run)(struct api_request *req);
    const struct field *takes;
    /* Its answers, between semicolons. Each has a status unless that is 200, and a media type or a
     * shape (nodes/api/openapi/shape.h) unless it is empty: "201 User; image/jpeg; 204". */
    const char *returns;
    const char *about;
    /* Instead of `run`, for anyone. Without both, the row describes what another route serves. */
    void (*serve)(const struct endpoint_call *call);

    /* Optional columns. A row names them after `about`. */
    /* Parameters, between blanks; a request with others is not cached. A list includes `shared` if
     * the row takes that. */
    const char *cache_by;
    enum endpoint_guard guard;
    /* A guest link for one video passes the channel's guard. The handler must then show nothing of
     * other videos (watch_is_confined). A path that names a broadcast does not need this. */
    bool takes_video_link;
    /* Of a WebSocket: its messages (socket_protocol.h). */
    const struct socket_protocol *socket;
    enum endpoint_catch_up catch_up;
    unsigned reach; /* REACH_x, in the row for GET */
    unsigned limit; /* enum api_limit: a rate for each user */
    /* For a broadcast ID that has a source, the higher LIMIT_IMPORT_STEPS replaces `limit`. */
    bool is_import_step;
    /* A limited pass may make this change. Never if it gives anybody access that outlasts the pass:
     * a secret, a role, an audience, a way to log in, or an address that gets data or money. */
    bool pass;
    /* A row for API_USER first catches up with all of `private`, unless it sets this. Set it only
     * if neither the answer nor a check depends on that topic. */
    bool ignores_private;
    /* The handler recognises a repeat by itself, such as by a nonce. So a request with an
     * Idempotency-Key runs again while its outcome is unknown (nodes/api/idempotency/once.h). */
    bool detects_repeats;
    /* Between blanks: the scopes of a token that are also enough, beside the scope of the right
     * (nodes/runtime/token_scope.h). */
    const char *scopes;
};
#define API_ROW(method, path, right, place, caching, run, takes, returns, ...)                     \
    {method, path, right, place, caching, run, takes, returns, .about = __VA_ARGS__}
#define PUBLIC_GET(path, place, caching, handler, takes, returns, ...)                             \
    API_ROW("GET", path, API_ANYONE, place, caching, NULL, takes, returns, __VA_ARGS__,            \
            .serve = (handler))

/* A table ends with an empty row, and a list of tables with NULL. */
#define ENDPOINT_FOREACH(e, tables)                                                                \
    for (const struct endpoint *const *table_ = (tables); *table_ != NULL; table_++)               \
        for (const struct endpoint *e = *table_; e->path != NULL; e++)

/* How a role takes the rows with `run`. */
struct endpoint_runner {
    /* Before the body of a request with a right is read. False: it has answered. */
    bool (*admit)(void *role, const struct endpoint *endpoint, struct http_exchange *ex);
    void (*run)(const struct endpoint_call *call);
};
/* True when NAME is a channel, outside /api/admin/. While that is suspended, such a row for anyone
 * answers 404. */
bool endpoint_is_of_channel(const struct endpoint *endpoint);
/* True when a limited pass (nodes/site/secrets/pass.h) may make the request. */
bool endpoint_takes_pass(const struct endpoint *endpoint);
/* Prints the rows of a role in Markdown, by right. */
void endpoints_print(const struct role *role);
/* In the role `api`: prints what /api/openapi.json answers. False: it has failed. */
bool openapi_print(const struct role *const *roles);

bool endpoint_takes_file(const struct endpoint *endpoint);
bool endpoint_takes_json(const struct endpoint *endpoint);
/* For rows with `serve`: the failure of the first invalid parameter, which the caller frees.
 * False: there is none. */
bool endpoint_query_fails(const struct endpoint_call *call, json_t **ret_failure);
/* An integer of a query that has passed that check. */
uint64_t endpoint_number(const struct endpoint_call *call, const char *name, uint64_t otherwise);

#endif
