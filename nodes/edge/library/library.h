/* Keeps the indexes of the channels whose videos were listed recently. They derive from the views,
 * so nothing is stored or migrated. The first request for a large channel waits while its index is
 * read in slices. Records then keep it current. Front loop. */
#ifndef NODES_EDGE_LIBRARY_LIBRARY_H
#define NODES_EDGE_LIBRARY_LIBRARY_H

#include "nodes/edge/library/found.h"
#include "nodes/edge/library/index.h"
#include "nodes/runtime/endpoint.h"

#define LIBRARY_BYTES_MAX   (64U << 20)
#define LIBRARY_WAITERS_MAX 4096
#define LIBRARY_READERS_MAX 128 /* of those, for passages; each keeps all its hits */

struct library;
/* WEIR_ENOMEM. */
int library_new(const struct node *node, struct library **ret_library);
void library_free(struct library *library); /* may be NULL */

/* The current index of the channel NAME, with descriptions if the request has `q`. It is valid
 * until the handler returns. NULL: the request was answered, or its handler runs again later. */
const struct video_index *library_index(struct library *library, const struct endpoint_call *call);
/* The same without descriptions, for a response that can't wait. NULL: it is still being read, or
 * has failed. */
const struct video_index *library_index_at_once(struct library *library, const char *channel);
/* From the next of those calls on, it also reads the descriptions, in the background. */
void library_expect_search(struct library *library, const char *channel);

/* Searches the chapters and captions of the channel NAME for `q`. Then it calls `serve`, unless the
 * request has ended. That borrows `found`, which is empty if the index can't be asked. It returns
 * false, without a response, if its questions have left something unread. It is then called again
 * after the reading. */
typedef bool (*library_found_cb)(const struct endpoint_call *call, struct found_videos *found);
void library_search(struct library *library, const struct endpoint_call *call,
                    library_found_cb serve);

#endif
