/* What a user may create or trigger, as rows of one table. The fold enforces them
 * (views/limits/reservations.h), so they hold for parallel requests on all nodes. They begin with
 * rules level 8. Requests with the cluster secret have none.
 *
 * The request waits for each of these functions. Above a limit it is answered; a tolerant one gets
 * `over_limit` instead. */
#ifndef NODES_API_LIMITS_H
#define NODES_API_LIMITS_H

#include "nodes/api/request.h"

enum api_limit {
    LIMIT_NONE,
    LIMIT_REPORTS,
    LIMIT_REPORTS_OF_CLIENT,   /* without an account */
    LIMIT_REPORTS_OF_VISITORS, /* all of them together */
    LIMIT_CODES,
    LIMIT_RECOVERY_USES,    /* of one code */
    LIMIT_CONFIRMATIONS,    /* that a user asks for */
    LIMIT_CONFIRMATIONS_TO, /* one mailbox */
    LIMIT_RESETS_TO,
    LIMIT_MAILS_OF_CLIENT,
    LIMIT_SIGNUPS_OF_CLIENT,
    LIMIT_INVITED_OF_CLIENT,
    LIMIT_PURCHASES,
    LIMIT_PICTURES,
    LIMIT_PICTURE_REMOVALS,
    LIMIT_SHOWN_NAMES,
    LIMIT_ADDRESSES, /* of one channel */
    LIMIT_CHANNEL_CHANGES,
    LIMIT_FOLLOWS,
    LIMIT_UNFOLLOWS,
    LIMIT_POSITIONS,
    LIMIT_EXPORTS,    /* only if it needs other nodes */
    LIMIT_PAID_LISTS, /* the same */
    LIMIT_RIGHTS,     /* tokens and roles */
    LIMIT_WATCH_PASSWORDS,
    LIMIT_CHANNELS,
    LIMIT_DEVICES,
    LIMIT_TARGETS,
    LIMIT_EVENTS,
    LIMIT_EVENT_MOVES,
    LIMIT_REMINDERS,
    LIMIT_NEW_REMINDERS,
    LIMIT_WEBHOOKS,
    LIMIT_WEBHOOK_REQUESTS,
    LIMIT_GROUP_CHANGES,
    LIMIT_TIES,
    LIMIT_UPLOADS,
    LIMIT_IMPORTS,
    LIMIT_IMPORT_STEPS,
    LIMIT_VIDEO_EDITS,
    LIMIT_BULK_CHANGES,
    LIMIT_LOGIN_CODES, /* of the whole site */
    LIMIT_LOGIN_CODES_OF_CLIENT,
    LIMIT_CODE_GUESSES,
    LIMIT_CODE_GUESSES_OF_CLIENT,
    LIMIT_STAGE_CHANGES,
    LIMIT_STAGE_INVITATIONS,    /* that a user sends */
    LIMIT_STAGE_INVITATIONS_TO, /* one user, from one channel */
    LIMIT_STAGE_JOINS_OF_CLIENT,
};

/* A rate. `subject` is any text; only a keyed hash of it is stored. A repeated `item` counts once;
 * NULL: each request counts. */
bool api_limit_rate(struct api_request *req, enum api_limit limit, const char *subject,
                    const char *item);
void api_start_limit_rate(struct api_request *req, enum api_limit limit, const char *subject,
                          const char *item);
/* Refuses the request if this node knows that the rate is used up. It takes no place. */
bool api_limit_peek(struct api_request *req, enum api_limit limit, const char *subject);
/* api_limit_rate for the client's address, unless that is this machine: it may be a proxy for
 * everybody. */
bool api_limit_client(struct api_request *req, enum api_limit limit);
void api_start_limit_client(struct api_request *req, enum api_limit limit);
/* A number of things. `present` lists those that exist, as texts or as objects with an `id`. */
bool api_limit_count(struct api_request *req, enum api_limit limit, const char *subject,
                     const char *item, const json_t *present, uint32_t max);
/* For a thing that is deleted. */
void api_start_limit_release(struct api_request *req, enum api_limit limit, const char *subject,
                             const char *item);
/* True if this node has let the subject pass within that time. It needs no record and no wait. */
bool api_is_too_soon(struct api_request *req, const char *subject, uint64_t pause_ms);
/* True if the request adds a file to a video with a source, and so has the rate of imports. */
bool api_is_import_step(const struct api_request *req);
/* The rate that applies to all requests to this endpoint, if it has one. */
void api_limit_endpoint(struct api_request *req);

#endif
