#include "jepsen/workloads/copies.h"

#include <glob.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/crc32c.h"
#include "jepsen/history/memory.h"
#include "jepsen/hosts/homes.h"

#define PATH_SIZE 512

void copies_expect(struct copies *c, const struct copies_segment *segment)
{
    c->at = memory_grow(c->at, c->n, &c->cap, sizeof(*c->at));
    c->at[c->n++] = *segment;
}

void copies_close(struct copies *c)
{
    free(c->at);
    *c = (struct copies){0};
}

/* A file may go on with a part that was never committed. */
static bool begins_with(const char *path, const struct copies_segment *s)
{
    uint8_t *bytes = memory_need(malloc(s->size + 1));
    FILE *f = fopen(path, "re");
    bool is_same =
        f != NULL && fread(bytes, 1, s->size, f) == s->size && crc32c(0, bytes, s->size) == s->crc;
    if (f != NULL) {
        (void)fclose(f);
    }
    free(bytes);
    return is_same;
}

static bool has_copy(const struct host *host, const struct copies_segment *s)
{
    char pattern[PATH_SIZE];
    glob_t files = {0};
    bool found = false;
    (void)snprintf(pattern, sizeof(pattern), "%s/data/store/%.2s/%s/%s-*-%" PRIu64 ".m4s",
                   host->disk, s->broadcast, s->broadcast, s->rendition, s->msn);
    (void)glob(pattern, 0, NULL, &files);
    for (size_t i = 0; i < files.gl_pathc && !found; i++) {
        found = begins_with(files.gl_pathv[i], s);
    }
    globfree(&files);
    return found;
}

const struct copies_segment *copies_find_lacking(const struct copies *c, const struct hosts *h)
{
    struct hosts_homes homes = {0};
    for (size_t i = 0; i < c->n; i++) {
        const struct copies_segment *s = &c->at[i];
        bool is_next_channel = i == 0 || s->channel != c->at[i - 1].channel;
        if (is_next_channel && !hosts_homes_of(h, h->at[0].program, s->channel, &homes)) {
            return s;
        }
        unsigned n = 0;
        for (unsigned k = 0; k < h->n; k++) {
            n += (homes.serving >> k & 1U) != 0 && has_copy(&h->at[k], s);
        }
        if (n < COPIES_WANTED) {
            return s;
        }
    }
    return NULL;
}
