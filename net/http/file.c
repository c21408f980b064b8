#include "net/http/file.h"

#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>

#define FILES_BYTES_MAX (128u << 20)
#define BODY_MAX        (FILES_BYTES_MAX / 8)
#define SENDS_MIN       3 /* making the file costs as much as sending it once */

struct http_file {
    struct http_files *files;
    struct http_body *body;
    struct list link;
    int fd;
};

void http_files_init(struct http_files *files)
{
    list_init(&files->recent);
    files->bytes = 0;
}

void http_file_free(struct http_file *file)
{
    (void)close(file->fd);
    file->files->bytes -= file->body->len;
    file->body->file = NULL;
    list_remove(&file->link);
    free(file);
}

void http_files_close(struct http_files *files)
{
    while (!list_empty(&files->recent)) {
        http_file_free(list_entry(files->recent.next, struct http_file, link));
    }
}

static struct http_file *make(struct http_files *files, struct http_body *body)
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
    list_push_back(&files->recent, &file->link);
    files->bytes += body->len;
    body->file = file;
    while (files->bytes > FILES_BYTES_MAX) {
        http_file_free(list_entry(files->recent.next, struct http_file, link));
    }
    return file;
}

int http_file_take(struct http_files *files, struct http_body *body, size_t *ret_from)
{
    struct http_body *root = body;
    while (root->whole != NULL) {
        root = root->whole;
    }
    if (root->len > BODY_MAX || (root->file == NULL && ++root->n_sent < SENDS_MIN)) {
        return -1;
    }
    struct http_file *file = root->file != NULL ? root->file : make(files, root);
    if (file == NULL) {
        root->n_sent = 0;
        return -1;
    }
    list_remove(&file->link);
    list_push_back(&files->recent, &file->link);
    *ret_from = (size_t)(body->data - root->data);
    return file->fd;
}
