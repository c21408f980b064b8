/* Text of users in HTML and XML. Pure; any thread. */
#ifndef NODES_SITE_MARKUP_H
#define NODES_SITE_MARKUP_H

#include "base/bytes.h"

/* As content or as an attribute's value in quotes, of HTML and of XML 1.0. Characters that XML
 * can't have are omitted: control characters, U+FFFE, U+FFFF, and bytes that are not UTF-8. Line
 * ends and tabs become spaces. */
void markup_put(struct bytes *out, const char *text);
/* At most that many code points, with an ellipsis in place of the rest. */
void markup_put_short(struct bytes *out, const char *text, unsigned max);
/* A JSON text as the content of a <script> element: equal JSON that can't end the element. */
void markup_put_json(struct bytes *out, const char *json, size_t len);
/* A time as in RFC 3339, "2026-01-02T03:04:05Z". */
void markup_put_time(struct bytes *out, int64_t ms);

#endif
