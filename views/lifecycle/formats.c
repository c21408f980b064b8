#include "views/lifecycle/formats.h"

#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "views/text.h"

static const char *next_codec(const char *list)
{
    const size_t len = strcspn(list, ",");
    return list + len + (list[len] == ',');
}

static bool has_codec(const char *list, const char *codec, size_t len)
{
    for (; *list != '\0'; list = next_codec(list)) {
        if (strcspn(list, ",") == len && memcmp(list, codec, len) == 0) {
            return true;
        }
    }
    return false;
}

static void add_codecs(struct lifecycle_formats *all, const char *list)
{
    for (; *list != '\0'; list = next_codec(list)) {
        const size_t len = strcspn(list, ","), used = strlen(all->codecs);
        if (len > 0 && used + 1 + len < sizeof(all->codecs) && !has_codec(all->codecs, list, len)) {
            (void)snprintf(all->codecs + used, sizeof(all->codecs) - used, "%s%.*s",
                           used > 0 ? "," : "", (int)len, list);
        }
    }
}

/* Qualities are named after the shorter side. */
static uint64_t rank_of(const struct lifecycle_formats *f)
{
    return (uint64_t)MIN(f->width, f->height) << 32 | MAX(f->width, f->height);
}

struct lifecycle_formats formats_of(const struct lifecycle_rendition *r, bool with_earlier)
{
    struct lifecycle_formats all = {
        .width = r->width, .height = r->height, .frame_rate_milli = r->frame_rate_milli};
    text_copy(all.codecs, sizeof(all.codecs), r->codecs);
    if (!with_earlier || r->format_msn == 0) {
        return all;
    }
    if (rank_of(&r->earlier) > rank_of(&all)) {
        all.width = r->earlier.width;
        all.height = r->earlier.height;
    }
    all.frame_rate_milli = MAX(all.frame_rate_milli, r->earlier.frame_rate_milli);
    add_codecs(&all, r->earlier.codecs);
    return all;
}

void formats_note_start(struct lifecycle_rendition *r, const Weir__RenditionStart *m)
{
    const bool is_covered = strcmp(r->codecs, m->codecs) == 0 && r->width == m->width &&
                            r->height == m->height && r->frame_rate_milli <= m->frame_rate_milli;
    const struct lifecycle_segment *newest =
        r->n_segments > 0 ? r->segments[r->n_segments - 1] : NULL;
    if (is_covered || newest == NULL || newest->init != r->init) {
        return;
    }
    r->earlier = formats_of(r, true);
    r->format_msn = newest->msn + 1;
}

void formats_put(struct bytes *out, const struct lifecycle_rendition *r)
{
    bytes_put_be64(out, r->format_msn);
    bytes_put_be32(out, r->earlier.width);
    bytes_put_be32(out, r->earlier.height);
    bytes_put_be32(out, r->earlier.frame_rate_milli);
    text_put(out, r->earlier.codecs);
}

void formats_take(struct cursor *c, struct lifecycle_rendition *r)
{
    r->format_msn = cursor_be64(c);
    r->earlier.width = cursor_be32(c);
    r->earlier.height = cursor_be32(c);
    r->earlier.frame_rate_milli = cursor_be32(c);
    text_take(c, r->earlier.codecs, sizeof(r->earlier.codecs));
}
