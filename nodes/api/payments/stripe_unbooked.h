/* An event of Stripe that could not be booked gets a task of its own, so it delays no other one.
 * The task requests the event again and books it, until Stripe no longer has it. Operators get a
 * notice, and find these events in the web app and with `weir doctor`.
 *
 * It is a TASK_FETCH_PAYMENTS with the event's id as its subject, and a hash of that as its id. So
 * it needs no finalized upgrade. A node of 0.4 takes it for an outdated fetch, and ends it; that
 * node's upgrade then fetches all events again. Loop thread. */
#ifndef NODES_API_PAYMENTS_STRIPE_UNBOOKED_H
#define NODES_API_PAYMENTS_STRIPE_UNBOOKED_H

#include "nodes/api/homes.h"
#include "nodes/api/jobs.h"

#define STRIPE_TASK_CHANNEL "payments"

/* Logs the event, and begins to submit the request of its task. False: no task can have its id. */
bool stripe_start_note_unbooked(struct api_request *req, const json_t *event, int status,
                                const char *problem);
/* The same as a `before_error`. It does not wait, because Stripe repeats the event. */
void stripe_note_failed_webhook(struct api_request *req);

extern const struct api_job job_book_event;
extern const struct api_home_step home_unbooked;
extern const struct endpoint api_payments_unbooked[];

#endif
