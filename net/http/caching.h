/* The Cache-Control of every answer. Some CDNs know only `private` and lifetimes, and keep all
 * other answers for an hour. So the server completes what a handler has said:
 *
 *   the handler                    the answer
 *   http_keep_private              private, no-store
 *   http_share_briefly, a success  public, max-age=1, stale-while-revalidate=0
 *   nothing, or no-store           private, no-store
 *   the same, an anonymous error   no-store, max-age=0
 *   no-cache                       no-cache, max-age=0
 *   private, or a lifetime         unchanged
 *
 * Loop thread. */
#ifndef NET_HTTP_CACHING_H
#define NET_HTTP_CACHING_H

#include "net/http.h"

/* As http_keep_private. The field X-Weir-Protected tells the page that the answer needed a right,
 * although its route is for anyone. */
void http_mark_protected(struct http_exchange *ex);
/* For an answer that is the same for everybody. It has no effect on a request with a cookie or an
 * Authorization, or when the handler makes the answer private or states a lifetime. */
void http_share_briefly(struct http_exchange *ex);
/* For an answer that is the same for all who have a right. As http_keep_for_relay, with the same
 * brief lifetime. The mark names the right in its directive `right`, with 16 hexadecimal digits. */
void http_share_with_admitted(struct http_exchange *ex, uint64_t right);

/* For the server. Returns `headers`, or the completed lines in `room`. NULL: out of memory. */
const char *caching_complete(const struct http_exchange *ex, int status, const char *headers,
                             struct bytes *room);

#endif
