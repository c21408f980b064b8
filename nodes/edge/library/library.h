/* Keeps the indexes of the channels whose videos were listed recently. They derive from the views,
 * so nothing is stored or migrated. The first request for a large channel waits while its index is
 * read in slices. Records then keep it current. Front loop. */
#ifndef NODES_EDGE_LIBRARY_LIBRARY_H
#define NODES_EDGE_LIBRARY_LIBRARY_H

#include "nodes/edge/library/index.h"
#include "nodes/runtime/endpoint.h"
#include "nodes/services/transcripts/transcripts.h"

#define LIBRARY_BYTES_MAX   (64U << 20)
#define LIBRARY_WAITERS_MAX 4096

struct library;
/* WEIR_ENOMEM. */
int library_new(const struct node *node, struct library **ret_library);
void library_free(struct library *library); /* may be NULL */

/* The current index of the channel NAME, with descriptions if the request has `q`. It is valid
 * until the handler returns. NULL: the request was answered, or its handler runs again later. */
const struct video_index *library_index(struct library *library, const struct endpoint_call *call);

/* Searches the chapters and captions of the channel NAME for `q`. Then it calls `serve`, unless the
 * request has ended. That borrows the hits, of which there are none if the index can't be asked. */
typedef void (*library_hits_cb)(const struct endpoint_call *call, struct transcript_hits *hits);
void library_search(struct library *library, const struct endpoint_call *call,
                    library_hits_cb serve);

#endif
