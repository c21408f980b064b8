/* Request bodies of any size, for routes with `in_pieces`. Internal to net/.
 *
 * A request with an Upload-Offset appends bytes at that offset (tus 1.0). So it is equivalent to a
 * series of short requests with rising offsets, and the handler gets those, one at a time. A proxy
 * forwards each like any other request. The client gets the first answer that is not 204, or else
 * the last one.
 *
 * A piece ends when it is full, after PIECES_WAIT_US, or when the body ends or breaks. The next one
 * is received meanwhile. When that is full too, the connection is not read.
 *
 * Each body needs one of the server's places, which limit their memory. Half of them are open to
 * any request. The others are reserved: the handler must first accept an empty piece. Its answer
 * names an account in `Upload-Account`, because a relay knows none. Accounts share these places
 * (base/limits/shares.h), and each gets two for one address. A request without a place gets 503. */
#ifndef NET_HTTP_PIECES_H
#define NET_HTTP_PIECES_H

#include "net/http/internal.h"

#define PIECES_WAIT_US 5000000

void pieces_init(struct http_server *server);

/* Sets ex->pieces. False: the body must be read whole, also for lack of memory. */
bool pieces_begin(struct http_exchange *ex);
void pieces_put(struct http_pieces *p, const uint8_t *data, size_t n);
void pieces_complete(struct http_pieces *p);
/* The client's request is gone. The handler still gets what has arrived. May be NULL. */
void pieces_detach(struct http_pieces *p);
/* Owns the exchange and the reference to the body. */
void pieces_answer(struct http_exchange *piece, const struct http_answer *a);

/* --- All bodies of a connection --- */

bool pieces_are_full(const struct http_conn *c);
size_t pieces_bytes(const struct http_conn *c);
/* Nothing more can be read. Closes the connection once the handlers have all bytes. */
void pieces_end_input(struct http_conn *c);
/* The connection is closed. */
void pieces_abort(struct http_conn *c);

#endif
