/* The API role: JSON over the node's HTTP server (docs/api.md), and the bridge that copies events
 * into chat rooms. Internals of nodes/api.
 *
 * Every change is a record. The API produces it, waits until this node's view has folded it, and
 * answers with the fold's verdict. */
#ifndef NODES_API_API_H
#define NODES_API_API_H

#include <stdatomic.h>

#include <jansson.h>

#include "nodes/common/role.h"
#include "nodes/common/seal.h"
#include "proto/messages.h"

#define API_BODY_MAX    16384
#define API_PENDING_MAX 1024 /* requests waiting for the log; more get 503 */
#define API_RECORD_MAX  49152
#define API_RESETS      1024

struct api_route;
struct hasher;
struct mailer;
struct bridge;
struct oidc;
struct payments;
struct notifier;
struct search;
struct api {
    struct node *node;
    struct api_route *routes; /* nodes/api/endpoint.h */
    struct list pending;      /* struct api_request */
    unsigned n_pending;
    struct bridge *bridge;
    struct hasher *hasher;
    struct mailer *mailer; /* NULL: no mail.server */
    struct seal seal;
    /* nodes/api/list.h */
    struct list lists;
    unsigned n_lists;
    struct env_timer list_timer;
    struct view_listener accounts;
    uint64_t accounts_version; /* grows when a channel changes */
    struct http_body *shared;  /* answer of GET /api/channels at shared_version */
    uint64_t shared_version;
    unsigned n_pictures;       /* being converted */
    unsigned n_fetches;        /* nodes/api/fetch.h */
    struct oidc *oidc;         /* NULL: no oidc.issuer */
    struct payments *payments; /* NULL: no payments.provider */
    struct notifier *notifier;
    struct search *search;
    atomic_bool leaving;          /* ends transfers on other threads */
    int64_t reset_ms[API_RESETS]; /* nodes/api/accounts/password.c */
    bool stopping;
    void (*stop_cb)(void *data);
    void *stop_data;
    struct env_defer stopped;
};

/* --- Answers; `ex` NULL (the client disconnected): nothing happens --- */

/* Owns `json`. NULL (out of memory) is answered with 500. */
void api_reply(struct http_exchange *ex, int status, json_t *json);
/* The same with more header lines, and only for this site's own pages. */
void api_reply_with(struct http_exchange *ex, int status, json_t *json, const char *headers);
/* {"error": code, "message": text} */
void api_error(struct http_exchange *ex, int status, const char *code, const char *fmt, ...)
    __attribute__((format(printf, 4, 5)));
/* Maps a negative code of a query or a submit to an HTTP error. */
void api_failed(struct http_exchange *ex, int rc, const char *what);
/* Answers with the verdict of a rejected record. */
void api_rejected(struct http_exchange *ex, enum verdict verdict, const char *what);

/* --- Reading requests --- */

/* The request's JSON object; release it with json_decref. NULL: it was answered with 400. An absent
 * body is an empty object. */
json_t *api_body(struct http_exchange *ex);
/* A string member; absent or null gives `otherwise` (NULL: it is required). False: it was answered
 * with 400. The string belongs to `body`. */
bool api_string(struct http_exchange *ex, json_t *body, const char *name, const char *otherwise,
                const char **ret);
bool api_uint(struct http_exchange *ex, json_t *body, const char *name, uint32_t otherwise,
              uint32_t *ret);
bool api_bool(struct http_exchange *ex, json_t *body, const char *name, bool *ret);
/* A name as people type it: without blanks around it, and in lower case. "" if it can be none. */
void api_name_take(const char *given, char ret_name[NAME_LEN_MAX + 1]);
/* The addresses for encoders, the encrypted one first. */
json_t *api_ingest_urls(const struct config_node *self);
/* True for names that no new channel may take (reserved.c). */
bool api_name_is_reserved(const char *name);

/* --- A change in flight --- */

struct api_request {
    struct api *api;
    struct http_exchange *ex; /* NULL once the client has disconnected */
    struct view_submit submit;
    struct list link;
    /* Called with the fold's verdict; the request is freed after it. Log failures are answered
     * without it. */
    void (*done)(struct api_request *req, enum verdict verdict);
    json_t *answer; /* prepared for success; done may take it over (and set NULL) */
    char user[NAME_LEN_MAX + 1], channel[NAME_LEN_MAX + 1];
    char key[129], of[129]; /* of: the grant that a refund cancels */
    uint32_t tier, months;
    uint64_t id; /* of a broadcast or a clip */
};
/* NULL: it was answered with 503. */
struct api_request *api_request_new(struct api *api, struct http_exchange *ex);
/* Produces the packed message under `key`. Owns the request, also on failure: it is then answered
 * and freed. */
void api_submit(struct api_request *req, enum view_topic topic, const char *key,
                const ProtobufCMessage *record,
                void (*done)(struct api_request *req, enum verdict verdict));
void api_request_free(struct api_request *req);
/* Notices when the client disconnects; api_submit does this itself. */
void api_request_watch(struct api_request *req);
/* The caller owns the prepared answer. */
json_t *api_take_answer(struct api_request *req);

/* While stopping: reports to the node when the last request is done, and frees the API. */
void api_maybe_stopped(struct api *api);

/* --- Parts of the role --- */

int bridge_new(struct node *node, struct bridge **ret_bridge, struct error *err);
/* Calls cb once nothing is in flight. */
void bridge_free(struct bridge *bridge, void (*cb)(void *data), void *data);

#endif
