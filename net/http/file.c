#include "net/http/file.h"

#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>

#include "base/system/memory.h"

#define FILES_BYTES_MAX (8 * HTTP_FILE_MAX)
#define SENDS_MIN       3 /* making the file costs as much as sending it once */

struct http_file {
    struct lru_entry cached;
    struct lru *files;
    struct http_body *body;
    int fd;
};

static void release(struct lru *lru, void *element)
{
    struct http_file *file = element;
    (void)lru;
    (void)close(file->fd);
    file->body->file = NULL;
    free(file);
}

LRU_KIND(body_files, "sendfile", .release = release);

void http_files_init(struct lru *files)
{
    lru_init(files, &body_files, LRU_UNLIMITED, memory_fit(FILES_BYTES_MAX));
}

void http_file_free(struct http_file *file)
{
    lru_drop(file->files, &file->cached);
}

static struct http_file *make(struct lru *files, struct http_body *body)
{
    struct http_file *file = malloc(sizeof(*file));
    int fd = file != NULL ? memfd_create("weir-body", MFD_CLOEXEC) : -1;
    size_t done = 0;
    while (fd >= 0 && done < body->len) {
        ssize_t n = write(fd, body->data + done, body->len - done);
        if (n <= 0) {
            (void)close(fd);
            fd = -1;
        } else {
            done += (size_t)n;
        }
    }
    if (fd < 0) {
        free(file);
        return NULL;
    }
    *file = (struct http_file){.files = files, .body = body, .fd = fd};
    body->file = file;
    lru_add(files, &file->cached, NULL, body->len);
    return file;
}

int http_file_take(struct lru *files, struct http_body *body, size_t *ret_from)
{
    struct http_body *root = body;
    while (root->whole != NULL) {
        root = root->whole;
    }
    if (root->len > HTTP_FILE_MAX || (root->file == NULL && ++root->n_sent < SENDS_MIN)) {
        return -1;
    }
    struct http_file *file = root->file != NULL ? root->file : make(files, root);
    if (file == NULL) {
        root->n_sent = 0;
        return -1;
    }
    lru_touch(file->files, &file->cached); /* another server may have made it */
    *ret_from = (size_t)(body->data - root->data);
    return file->fd;
}
