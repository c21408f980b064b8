/* A request to the API, from its route to its response.
 *
 * Its handler runs on a fiber (base/fiber/fiber.h), from top to bottom. A function that waits
 * returns false or NULL if the request has been answered, and the handler then returns:
 *
 *     static void post_channel(struct api_request *req)
 *     {
 *         ...
 *         if (api_submit(req, "channel", VIEW_ACCOUNTS, req->name, &update.base, 0)) {
 *             reply_channel(req);
 *         }
 *     }
 *
 * Functions named api_start_... only begin an operation. Several of them run in parallel, and the
 * next wait is for all of them. At a wait the views change, so pointers into them become invalid.
 *
 * The first answer counts, and further operations are refused. So a handler can read all its
 * fields, and test req->answered once. A handler that returns without an answer gets the prepared
 * one.
 *
 * The request owns its memory, and outlives its client: a change that has begun is completed. A
 * stopping node cancels it, and its next wait answers 503. Loop thread. */
#ifndef NODES_API_REQUEST_H
#define NODES_API_REQUEST_H

#include <jansson.h>

#include "base/fiber/fiber.h"
#include "base/scheduler.h"
#include "nodes/api/api.h"
#include "nodes/runtime/calls/calls.h"
#include "nodes/site/gate/gate.h"
#include "proto/accounts.pb-c.h"
#include "views/accounts/accounts.h"
#include "views/accounts/private.h"

#define API_WAITING_MAX 1024 /* requests; more get 503 */

struct api_who {
    char user[NAME_LEN_MAX + 1];    /* "": the cluster secret */
    enum account_role role;         /* in the channel, else in the cluster */
    enum account_role channel_role; /* without the one in the cluster */
    int64_t since_ms;               /* of the log-in */
    bool session;                   /* a log-in, not a token of a program */
    bool has_narrow_scope;          /* the token lacks the scope of the row's right */
    uint8_t token[ACCOUNT_HASH_SIZE];
};

enum api_outcome { API_SUCCEEDED, API_REFUSED, API_FAILED };
/* The labels of counters by outcome, for METRIC_STATIC_ARRAY. `others` is "" or ends in a comma. */
#define API_OUTCOME_LABELS(others)                                                                 \
    [API_SUCCEEDED] = others "result=\"succeeded\"", [API_REFUSED] = others "result=\"refused\"",  \
    [API_FAILED] = others "result=\"failed\""

struct api_home_step;
struct metric;
typedef void (*api_handler)(struct api_request *req);
struct api_request {
    struct api *api;
    const struct node *node;
    struct views *views;
    const struct endpoint *endpoint;
    struct http_exchange *ex;                          /* NULL: answered, or disconnected */
    char name[NAME_LEN_MAX + 1], id[ENDPOINT_ID_SIZE]; /* NAME and ID of the path */
    struct api_who who;                                /* unless the endpoint is for anyone */
    json_t *body;             /* an object, if the endpoint takes members */
    json_t *ignored_fields;   /* their names, for the answer; NULL: none */
    struct account_user user; /* that the request is about: api_find_user */
    json_t *prepared;         /* api_prepare */
    bool answered;
    int status;             /* of its answer in JSON; 0: none */
    char problem[160];      /* the message of that answer, if it is an error; shortened */
    const char *error_page; /* not NULL: a browser is sent there instead of getting status 5xx */
    bool tolerant;          /* the main change is made: errors of further records are only logged */
    api_handler before_error; /* may be NULL; it runs once, and may give another answer */
    const char *headers;      /* static lines for any answer in JSON; may be NULL */

    struct metric *const *counters; /* by outcome; not NULL: the answer is counted there */

    struct shared_bans *shared_bans;       /* shared_bans.h */
    bool over_limit;                       /* of a tolerant request (limits.h) */
    struct task *task;                     /* jobs.h; NULL: it has a client */
    const struct api_home_step *home_step; /* homes.h; NULL: no call has started it */
    uint32_t partition, n_partitions;      /* of that step */
    struct incoming *incoming;             /* its call; NULL: answered */
    json_t *query;
    uint64_t work_ns;
    bool is_incomplete;   /* its answer leaves out a partition */
    bool may_have_stored; /* a record, by itself or through a call */
    bool may_have_acted;  /* in another way: at a home, another node or a provider */

    enum verdict verdict; /* of the last record */
    int64_t detail;       /* of its event */

    /* Internals */
    struct fiber *fiber; /* NULL: it has not started */
    bool is_local_step;  /* it is counted apart, because its caller waits too */
    struct list link, possessions;
    uint64_t resumed_ns, charged_ns; /* api_yield */
    int prepared_status;
};

/* --- Running and waiting (request.c) --- */

/* Creates the request, and runs the handler. */
void api_request_run(const struct endpoint_call *call, api_handler handler);
/* The same in two parts, for a request without a client. NULL: out of memory. */
struct api_request *api_request_new(struct api *api, const struct endpoint *endpoint);
extern const struct endpoint api_no_route; /* for those */
/* The request may be freed when these return. An answered one runs no handler. */
void api_request_start(struct api_request *req, api_handler handler);
void api_request_start_with(struct api_request *req,
                            void (*handler)(struct api_request *req, void *data), void *data);
/* Runs it on the caller's fiber, and frees it. Returns the status of its answer in JSON, or 0. */
int api_request_run_here(struct api_request *req,
                         void (*handler)(struct api_request *req, void *data), void *data);
/* Cancels all requests, for the end of the role. */
void api_requests_cancel(struct api *api);
/* Calls a handler unless the request is answered, and waits for what that has started. */
bool api_run(struct api_request *req, api_handler handler);

/* Begins an operation, whose callback calls api_resume. False: the request was answered, now or
 * before, and the operation must not start. */
bool api_wait(struct api_request *req);
void api_resume(struct api_request *req);
/* Around a function that waits by itself, such as those of nodes/runtime/await.h. False: as above.
 * An error `rc` is answered. */
bool api_may_wait(struct api_request *req);
void api_has_waited(struct api_request *req, int rc, const char *what);
/* Waits for all operations, even if the request is answered. So their callbacks can use the
 * caller's variables. `what` is for people, and static. */
bool api_await(struct api_request *req, const char *what);
/* The same with fiber_await_interruptibly. */
bool api_await_interruptibly(struct api_request *req, const char *what,
                             void (*interrupt)(void *data), void *data);
/* Waits for this time, and for the loop's budget (base/scheduler.h). A disconnect ends it early,
 * and so does api_wake. */
bool api_sleep(struct api_request *req, uint64_t us);
void api_start_sleep(struct api_request *req, uint64_t us);
void api_wake(struct api_request *req);

/* Zeroed memory, which is wiped and freed with the request. NULL: it was answered. */
void *api_alloc(struct api_request *req, size_t size);
/* Releases the thing with the request. NULL: `thing` is, or it was released now and the request
 * answered. */
void *api_own(struct api_request *req, void *thing, void (*release)(void *thing));
json_t *api_own_json(struct api_request *req, json_t *json);

/* --- Answers (reply.c) --- */

/* All of them own their JSON. NULL (out of memory) is answered with 500. */
void api_reply(struct api_request *req, int status, json_t *json);
/* With more header lines. Pages of other addresses can read it only if they have sent a token. */
void api_reply_with(struct api_request *req, int status, json_t *json, const char *headers);
/* 200, or the error `rc` of the query that made the JSON. */
void api_reply_query(struct api_request *req, int rc, const char *what, json_t *json);
/* The answer for when the handler has returned. */
void api_prepare(struct api_request *req, int status, json_t *json);
/* 303. `headers` as above. */
void api_redirect(struct api_request *req, const char *location, const char *headers);
/* For other answers: the caller must answer the exchange. NULL: there is none any more. */
struct http_exchange *api_take_exchange(struct api_request *req);

/* Appends a name to an array: a callback for the views. 0 or WEIR_ENOMEM. */
int api_add_name(void *array, const char *name);
/* Counts the request in req->counters, once. Answers do so by their status, except redirects. */
void api_count(struct api_request *req, enum api_outcome outcome);

/* A client or a call still waits for the answer. */
bool api_is_awaited(const struct api_request *req);
/* Charges the time since then to the client's address. No wait may lie in between. */
void api_charge(struct api_request *req, uint64_t began_ns);
/* False: the client's address has used up its time (http_within_budget), and was answered. */
bool api_within_budget(struct api_request *req);

/* {"error": code, "message": text} */
void api_error(struct api_request *req, int status, const char *code, const char *fmt, ...)
    __attribute__((format(printf, 4, 5)));
/* The same for a 429 or 503 whose cause ends after a known time. It says so in Retry-After. */
void api_error_for(struct api_request *req, int64_t wait_ms, int status, const char *code,
                   const char *fmt, ...) __attribute__((format(printf, 5, 6)));
/* Such a message, made safe to show. */
json_t *api_message(const char *fmt, va_list args) __attribute__((format(printf, 1, 0)));
/* Sleeps, and then answers with an error. */
void api_error_later(struct api_request *req, uint64_t us, int status, const char *code,
                     const char *text);
/* Answers an error code with its HTTP error. True: the request is not answered. */
bool api_check(struct api_request *req, int rc, const char *what);
/* Answers with req->verdict. */
void api_rejected(struct api_request *req, const char *what);

/* --- Reading the request (members.c) --- */

/* Sets req->body. An absent body is an empty object. */
void api_parse_body(struct api_request *req);
/* True for a member that is neither absent nor null. */
bool api_has(const struct api_request *req, const char *name);
/* Refuses a body with members that the row does not declare. Other requests ignore them. */
void api_refuse_unknown(struct api_request *req);

/* These read a member, and check it against its field in the row. So a handler decides the order of
 * its errors, and a member that it does not read can't fail. An invalid member is answered with
 * 400, and then counts as absent. Texts belong to the request; an absent one is "". */
const char *api_text(struct api_request *req, const char *name);
/* For a default that depends on the request. NULL: there is none, so the member is required. */
const char *api_text_or(struct api_request *req, const char *name, const char *otherwise);
uint32_t api_number(struct api_request *req, const char *name, uint32_t otherwise);
int64_t api_number64(struct api_request *req, const char *name, int64_t otherwise);
bool api_flag(struct api_request *req, const char *name, bool otherwise);
/* The index among the field's choices; 0 if it is absent. */
unsigned api_choice(struct api_request *req, const char *name);
/* Returns their number. `ret_texts` has room for the field's items_max. */
size_t api_texts(struct api_request *req, const char *name, char **ret_texts);
/* The same for the query. An absent text is NULL. */
const char *api_query_text(struct api_request *req, const char *name);
uint64_t api_query_number(struct api_request *req, const char *name, uint64_t otherwise);
/* The same for a field that many rows share. NULL: it is absent, or the request is answered. */
const json_t *api_body_field(struct api_request *req, const struct field *field);
const json_t *api_query_field(struct api_request *req, const struct field *field);

/* These check the limits of a DEFERRED field. False: the request is answered. */
bool api_check_limits(struct api_request *req, const char *name);
bool api_check_text(struct api_request *req, const char *name, const char *normalised);
bool api_check_value(struct api_request *req, const struct field *field, const json_t *value);
/* The same without an answer, for a handler that has a better message. */
bool api_is_within_limits(const struct api_request *req, const char *name);
/* Answers 400 about a field. It names the declared rule that the member breaks, or "format". */
void api_refuse(struct api_request *req, const char *name, const char *code, const char *fmt, ...)
    __attribute__((format(printf, 4, 5)));
/* The same with the usual code, and the name before the message. */
#define API_MALFORMED(req, name, ...) api_refuse(req, name, "malformed", name ": " __VA_ARGS__)

/* False: it is no decimal number up to `max`. */
bool api_number_parse(const char *text, uint64_t max, uint64_t *ret_number);
/* A parameter without any check. NULL: absent, or the client has gone. */
const char *api_query(struct api_request *req, const char *name);
const char *api_header(const struct api_request *req, const char *name);
/* Answers 415 for another Content-Type. Its parameters are ignored. */
bool api_require_type(struct api_request *req, const char *type);
/* Copies a text with single blanks for line breaks and tabs, and none around it. */
void api_one_line(const char *given, char *out);
/* The same in the request's memory. */
char *api_line(struct api_request *req, const char *given);
/* The same, but it keeps line feeds. */
char *api_lines(struct api_request *req, const char *given);
/* A name as people type it: without blanks around it, and in lower case. "" if it can be none. */
void api_name_parse(const char *given, char ret_name[NAME_LEN_MAX + 1]);

/* --- The views and the log (records.c) --- */

/* These four: false if the request is answered. Sets req->user. */
bool api_find_user(struct api_request *req, const char *name);
bool api_find_self(struct api_request *req);
/* NAME of the path; ret_channel may be NULL. */
bool api_find_channel(struct api_request *req, struct account_channel *ret_channel);
/* Answers 503 until all nodes know this level of rules. */
bool api_require_rules(struct api_request *req, enum view_topic topic, const char *key,
                       uint32_t level);
/* A new site raises its level of rules a moment after its start: this waits for that, for a
 * limited time. */
bool api_await_rules(struct api_request *req);
/* The author for a record: the user, or "operator" for the cluster secret. */
char *api_author(struct api_request *req);
int64_t api_now_ms(const struct api_request *req);

/* Waits until this node has folded the record (views_submit_message), and sets req->verdict. A
 * verdict other than OK that is not among `accepted` is answered as an error about `what`. */
#define ACCEPT(verdict) (1ull << VERDICT_##verdict)
#define ACCEPT_ANY      UINT64_MAX
bool api_submit(struct api_request *req, const char *what, enum view_topic topic, const char *name,
                const ProtobufCMessage *message, uint64_t accepted);
void api_start_submit(struct api_request *req, const char *what, enum view_topic topic,
                      const char *name, const ProtobufCMessage *message, uint64_t accepted);
/* The same, and adds 1 to `counter` if the verdict is OK. It may be NULL. */
void api_start_submit_counted(struct api_request *req, const char *what, enum view_topic topic,
                              const char *name, const ProtobufCMessage *message, uint64_t accepted,
                              struct metric *counter);
/* For a record beside the main one: it leaves req->verdict as it is. */
void api_start_submit_beside(struct api_request *req, const char *what, enum view_topic topic,
                             const char *name, const ProtobufCMessage *message);
/* For one that a job repairs: its failure is only logged, as in a tolerant request. */
void api_start_submit_optional(struct api_request *req, const char *what, enum view_topic topic,
                               const char *name, const ProtobufCMessage *message);
/* For one of many: no failure ends the request. After the next wait, *ret_result is the verdict or
 * a negative error. */
void api_start_submit_noted(struct api_request *req, enum view_topic topic, const char *name,
                            const ProtobufCMessage *message, int *ret_result);
/* api_submit for the BroadcastEnd of req->name, which may wait for the journal. If that stays open
 * for two seconds, the verdict is VERDICT_JOURNAL_OPEN. */
bool api_submit_settling(struct api_request *req, const struct ProtobufCMessage *end,
                         uint64_t accepted);
/* Waits until this node has everything that was acknowledged under the key; NULL: in the topic,
 * as far as this node serves it, or the partition of a home's request. */
bool api_catch_up(struct api_request *req, enum view_topic topic, const char *key);
void api_start_catch_up(struct api_request *req, enum view_topic topic, const char *key);
bool api_catch_up_partition(struct api_request *req, enum view_topic topic, uint32_t partition);
void api_start_catch_up_partition(struct api_request *req, enum view_topic topic,
                                  uint32_t partition);
/* The same for a key. After a failure, the request goes on with what this node has. */
bool api_try_catch_up(struct api_request *req, enum view_topic topic, const char *key);

/* The personal data of req->user. The record belongs to the request; NULL: none, or it was
 * answered. */
Weir__PrivateRecord *api_personal(struct api_request *req, Weir__PrivateRecord__BodyCase kind);
bool api_put_personal(struct api_request *req, const ProtobufCMessage *body);
void api_start_put_personal(struct api_request *req, const ProtobufCMessage *body);
bool api_erase_personal(struct api_request *req, Weir__PrivateRecord__BodyCase kind);
void api_start_erase_personal(struct api_request *req, Weir__PrivateRecord__BodyCase kind);
/* The same for any name in the topic `private`. */
Weir__PrivateRecord *api_private(struct api_request *req, Weir__PrivateRecord__BodyCase kind,
                                 const char *name);
bool api_erase_private(struct api_request *req, Weir__PrivateRecord__BodyCase kind,
                       const char *name);
void api_start_erase_private(struct api_request *req, Weir__PrivateRecord__BodyCase kind,
                             const char *name);
/* api_erase_personal, without a record if there is nothing to erase. */
bool api_clear_personal(struct api_request *req, Weir__PrivateRecord__BodyCase kind);
void api_start_clear_personal(struct api_request *req, Weir__PrivateRecord__BodyCase kind);
/* Encrypts a field of a record, in the request's memory. Empty: it was answered. */
ProtobufCBinaryData api_seal(struct api_request *req, const void *text, size_t n);

/* --- Other servers (remote.c) --- */

/* A transfer to a provider, for api_fetch. NULL: it was answered. */
struct transfer *api_transfer(struct api_request *req, struct transfer_lane *lane, const char *fmt,
                              ...) __attribute__((format(printf, 3, 4)));
struct api_fetched {
    int status;   /* of HTTP, or an error */
    json_t *json; /* it belongs to the request; NULL: the response is no JSON */
};
/* Waits for the transfer, which may be NULL. Its failure is no answer to the request. */
bool api_fetch(struct api_request *req, struct transfer *transfer, struct api_fetched *ret_fetched);
/* The same. `inspect` borrows the finished transfer first, and must not wait. */
bool api_fetch_with(struct api_request *req, struct transfer *transfer,
                    void (*inspect)(void *data, const struct transfer *transfer), void *data,
                    struct api_fetched *ret_fetched);
/* Counts a finished transfer to the payment provider. api_fetch does so by itself. */
void api_count_payment_request(const struct transfer *transfer);

struct api_called {
    int rc;            /* as for a call_cb */
    const void *reply; /* it belongs to the request; NULL unless `rc` is 0 */
};
/* Waits for call_node, or with `to` NULL for call_home. Its failure is no answer to the request. */
bool api_call(struct api_request *req, const struct config_node *to,
              const ProtobufCMessage *request, struct api_called *ret_called);
/* The same without a copy of the reply. `take` must not wait. */
bool api_call_with(struct api_request *req, const struct config_node *to,
                   const ProtobufCMessage *request, call_cb take, void *data);
/* Waits for a fan-out. The events have no `done`, and must not wait. */
bool api_fanout(struct api_request *req, const ProtobufCMessage *request,
                struct fanout_events events);
/* Why a node gave no reply, for people. */
const char *api_call_reason(int rc);

/* --- Rights (auth.c) --- */

extern const struct endpoint_runner api_runner;
bool api_has_right(const struct api_request *req, enum api_right right);
/* Passes the user, and a text or "", through the gate of the channel NAME. False: it was
 * answered. */
bool api_gate(struct api_request *req, enum gate_kind kind, const char *text);
/* False for a token, which was answered with 403. */
bool api_require_session(struct api_request *req);
/* The request's token, and what its pass says; `expires_ms` is 0 without a pass. False: the request
 * has neither. */
struct pass;
bool api_credential(const struct api_request *req, struct pass *ret);
/* True for a request of a page that was loaded from another address. */
bool api_is_from_elsewhere(const struct api_request *req);
/* False for a request of another site's page, which was answered with 403. */
bool api_require_own_origin(struct api_request *req);

#endif
