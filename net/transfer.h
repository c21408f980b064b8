/* Requests to outside services, over HTTP and SMTP. libcurl runs them and reuses its connections.
 * SMTP has a thread of its own, because libcurl blocks while a mail server says goodbye. Functions
 * and callbacks are on the loop.
 *
 * Each caller has a lane with its own limits, so a slow service delays no other one. */
#ifndef NET_TRANSFER_H
#define NET_TRANSFER_H

#include <stdatomic.h>

#include "base/bytes.h"
#include "base/env.h"
#include "net/http.h"

#define TRANSFER_URL_MAX    2048
#define TRANSFER_REASON_MAX 256

struct transfers;
int transfers_new(struct env *env, struct transfers **ret_transfers, struct error *err);
/* Aborts all lanes, and frees them. cb runs now or later. */
void transfers_free(struct transfers *transfers, void (*cb)(void *data), void *data);

/* While `holds` returns true, only transfers that change nothing outside start: GET requests, and
 * those with `changes_nothing`. */
void transfers_hold_while(struct transfers *transfers, bool (*holds)(void *data), void *data);

struct transfer_lane;
/* Valid until transfers_free. NULL: out of memory. */
struct transfer_lane *transfer_lane_new(struct transfers *transfers, unsigned running_max,
                                        unsigned waiting_max);
/* Open transfers end soon with WEIR_ECLOSED, and new ones are refused. May be NULL. */
void transfer_lane_abort(struct transfer_lane *lane);
/* Asks `may_start` again for the transfers that it has delayed. */
void transfer_lane_resume(struct transfer_lane *lane);

/* Bytes that several answers share. An answer must leave three times its size free, so the largest
 * ones fail first. Any thread. */
struct transfer_budget {
    size_t max;
    atomic_size_t used;
};

struct transfer;
typedef void (*transfer_cb)(struct transfer *transfer);
struct transfer {
    void *data;

    /* The request. Texts that are not copied must outlive the transfers. */
    char url[TRANSFER_URL_MAX]; /* its scheme is the only one allowed; no redirects */
    const char *method;         /* NULL: POST with a body, else GET */
    struct bytes body;
    struct http_body *shared_body; /* instead of `body`; the transfer owns this reference */
    const char *ca;                /* file of authorities; NULL or "": the system's */
    bool public_only;              /* a user has named the host: private addresses are refused */
    bool direct;                   /* ignores the proxy of the environment */
    bool is_probe;        /* has no secret: uses a new connection, and accepts any certificate */
    bool changes_nothing; /* although it is no GET: see transfers_hold_while */
    bool require_tls;     /* SMTP: fails if the server has no STARTTLS */
    const char *allowed_hosts; /* exceptions from public_only (allowed_hosts.h); may be NULL */
    bool wants_location;       /* the answer of a redirect is the absolute URL that it names */
    const char *wanted_header; /* its value in the answer becomes `header`; may be NULL */
    uint32_t timeout_ms;       /* of each try */
    uint32_t queue_ms;         /* longest wait for a place in the lane; 0: no limit */
    unsigned tries;            /* after 429, 5xx and broken connections; HTTP only */
    /* timeout_ms counts only time in which no byte moves. For transfers that share a slow line. */
    bool times_stalls;
    /* Replaces `tries`. It sees the result of each try, and may change the request. True: the
     * transfer keeps its place in the lane, and starts again after the pause. Its headers are
     * dropped then, and `prepare` runs again. */
    bool (*retries)(struct transfer *transfer, uint32_t *ret_pause_ms);
    /* Runs before each try, unless it is NULL. False: the transfer keeps its place in the lane, and
     * waits for transfer_lane_resume. */
    bool (*may_start)(struct transfer *transfer);
    /* Runs once on the transfers' thread, for signing and encryption. It may add headers and write
     * the body, and may read only the transfer. False: the transfer fails with WEIR_EINVAL. */
    bool (*prepare)(struct transfer *transfer);
    void *context;                  /* zeroed memory for it, of the size given to transfer_new */
    struct transfer_budget *budget; /* outlives the transfers; may be NULL */

    /* The result. 0: the exchange was complete, whatever its HTTP status; WEIR_ETIMEOUT;
     * WEIR_EAUTH: the address is private; WEIR_ECLOSED: aborted; WEIR_EBUSY: over the budget;
     * WEIR_EUNAVAILABLE: anything else. */
    int error;
    long status; /* the last one of HTTP or SMTP; 0: none */
    /* SMTP: the status is about this recipient or message, not about the sender. */
    bool message_refused;
    bool has_reached_host; /* it has got the request, or refused the connection */
    uint32_t retry_after_s;
    uint32_t quota_reset_ms; /* X-RateLimit-Reset-After, if X-RateLimit-Remaining is 0 */
    char header[64];         /* shortened; "": absent */
    struct bytes answer;     /* set `max` before the start; cb may take it */
    size_t charged;          /* to the budget; a cb that zeroes it subtracts it later */
    char reason[TRANSFER_REASON_MAX];
    const char *problem; /* a word of dial_problem (dial.h); may be NULL */

    /* Internals */
    struct transfer_lane *lane;
    transfer_cb cb;
    struct list link, thread_link;
    struct env_post done;
    struct env_timer pause;
    void *curl, *headers, *recipients;
    const char *sender;
    size_t sent;
    unsigned failures;
    bool incomplete, blocked, is_over_budget, pausing, is_delayed;
    atomic_bool aborted;
};

/* NULL: out of memory. transfer_start always frees it. */
struct transfer *transfer_new(struct transfer_lane *lane, size_t context_size);
/* Instead of transfer_start. May be NULL. */
void transfer_free(struct transfer *transfer);
/* "Name: value". A header with a line break makes the transfer fail. */
void transfer_header(struct transfer *transfer, const char *fmt, ...)
    __attribute__((format(printf, 2, 3)));
/* Makes the body a mail. `from` is not copied. `to` NULL: only connects and logs in. */
void transfer_mail(struct transfer *transfer, const char *from, const char *to);
/* cb runs once, later. Refused now: WEIR_EBUSY, WEIR_ECLOSED, WEIR_ENOMEM (also for NULL),
 * WEIR_ETOOBIG, WEIR_EUNAVAILABLE (held). */
int transfer_start(struct transfer *transfer, transfer_cb cb);
/* Ends it; cb does not run. May be NULL. */
void transfer_cancel(struct transfer *transfer);

/* Appends name=value to a form or a query, percent-encoded, behind a "&" unless `out` is empty.
 * Pure. */
void transfer_form_add(struct bytes *out, const char *name, const char *value);
/* True for https, and for http to this machine. Pure. */
bool transfer_url_is_secure(const char *url);

#endif
