#include "clients/backup/pages.h"

#include <string.h>

#include "base/grow.h"
#include "base/text/strbuf.h"

#define PAGE_BYTES_MAX (16U << 20)
#define PATH_TEXT_MAX  512
#define STRETCHES_MAX  256

struct reading {
    struct settled_pages *settled;
    pages_row_cb cb;
    void *data;
    struct stretch page;
    char prefix[9]; /* the list ends at a place without it */
};

/* NULL: none has that place. */
static struct stretch *stretch_at(const struct settled_pages *settled, const char *place)
{
    for (size_t i = 0; i < settled->n; i++) {
        struct stretch *s = &settled->at[i];
        if (strcmp(s->from, place) <= 0 && strcmp(place, s->to) <= 0) {
            return s;
        }
    }
    return NULL;
}

/* A page that is not noted is only read again. */
static void note_settled(struct settled_pages *settled, const struct stretch *page)
{
    struct stretch *before = stretch_at(settled, page->from);
    struct stretch *behind = stretch_at(settled, page->to);
    if (behind != NULL) {
        memcpy(behind->from, page->from, sizeof(page->from));
    } else if (before != NULL) {
        memcpy(before->to, page->to, sizeof(page->to));
    } else if (settled->n < STRETCHES_MAX) {
        struct stretch *at = grow(settled->at, settled->n, &settled->cap, sizeof(*at));
        if (at != NULL) {
            settled->at = at;
            at[settled->n++] = *page;
        }
    }
}

/* 1: another page follows, at r->page.from. */
static int take_page(struct reading *r, const json_t *page)
{
    const json_t *rows = json_object_get(page, "rows");
    const char *next = json_string_value(json_object_get(page, "next"));
    int rc = json_is_array(rows) ? 0 : WEIR_EPROTO;
    for (size_t i = 0; rc == 0 && i < json_array_size(rows); i++) {
        rc = r->cb(r->data, json_array_get(rows, i));
    }
    if (rc != 0 || next == NULL || strncmp(next, r->prefix, strlen(r->prefix)) != 0) {
        return rc;
    }
    if (next[0] == '\0' || !str_copy(r->page.to, sizeof(r->page.to), next)) {
        return WEIR_EPROTO;
    }
    if (r->settled != NULL && json_is_true(json_object_get(page, "settled"))) {
        note_settled(r->settled, &r->page);
    }
    const struct stretch *known = r->settled != NULL ? stretch_at(r->settled, next) : NULL;
    memcpy(r->page.from, known != NULL ? known->to : r->page.to, sizeof(r->page.from));
    return 1;
}

static int read_page(struct source *source, const char *path, struct reading *r,
                     struct bytes *answer, struct error *err)
{
    char page_path[PATH_TEXT_MAX];
    const char *after = r->page.from;
    const char *parameter = strchr(path, '?') != NULL ? "&after=" : "?after=";
    (void)str_print(page_path, sizeof(page_path), "%s%s%s", path, after[0] != '\0' ? parameter : "",
                    after);
    int rc = source->ops->ask(source, "GET", page_path, NULL, answer, err);
    if (rc != 0) {
        return rc;
    }
    json_t *page = json_loadb((const char *)answer->data, answer->len, 0, NULL);
    rc = take_page(r, page);
    json_decref(page);
    return rc >= 0 ? rc : error_set(err, rc, "the answer to %s: %s", path, error_name(rc));
}

static int read_pages(struct source *source, const char *path, struct reading *r, struct error *err)
{
    struct bytes answer;
    int rc = 1;
    bytes_init(&answer, PAGE_BYTES_MAX);
    while (rc == 1) {
        rc = read_page(source, path, r, &answer, err);
    }
    bytes_close(&answer);
    return rc;
}

int pages_each_row(struct source *source, const char *path, struct settled_pages *settled,
                   pages_row_cb cb, void *data, struct error *err)
{
    struct reading r = {.settled = settled, .cb = cb, .data = data};
    return read_pages(source, path, &r, err);
}

/* A place begins with its partition, and a page ends with it (nodes/api/cluster/backup_media.c). */
int pages_each_recording(struct source *source, uint32_t partition, pages_row_cb cb, void *data,
                         struct error *err)
{
    struct reading r = {.cb = cb, .data = data};
    (void)snprintf(r.prefix, sizeof(r.prefix), "%08x", partition);
    (void)snprintf(r.page.from, sizeof(r.page.from), "%08x00", partition);
    return read_pages(source, "/internal/recordings", &r, err);
}
