/* Large bodies that many clients get are also files in memory: the kernel sends those without
 * copying. Loop thread. */
#ifndef NET_HTTP_FILE_H
#define NET_HTTP_FILE_H

#include "base/limits/lru.h"
#include "net/http.h"

#define HTTP_FILE_MIN 65536 /* bytes; below it, copying is cheaper */
#define HTTP_FILE_MAX (16u << 20)

struct http_file;
void http_files_init(struct lru *files);
/* The descriptor of a body, and where its bytes begin. -1: it has none, for example because it is
 * sent for the first time. */
int http_file_take(struct lru *files, struct http_body *body, size_t *ret_from);
void http_file_free(struct http_file *file);

#endif
