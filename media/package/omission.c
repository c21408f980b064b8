#include "media/package/omission.h"

#include <inttypes.h>
#include <string.h>
#include <strings.h>

#include "base/text/strbuf.h"
#include "media/package/path.h"

#define NONE   "none"
#define LISTED "lost"
#define USAGE  "omit must be none, or the value that the master playlist gives"

/* Changes the text. */
static bool parse_range(char *text, struct omission *o)
{
    char *to_text = strchr(text, '-');
    uint64_t from = 0, to = 0;
    if (to_text == NULL) {
        return false;
    }
    *to_text++ = '\0';
    if (!edge_number_parse(text, EDGE_MSN_MAX, &from) ||
        !edge_number_parse(to_text, EDGE_MSN_MAX, &to) || from >= to) {
        return false;
    }
    const bool ascends = o->n_ranges == 0 || o->ranges[o->n_ranges - 1].to_msn < from;
    return ascends && omission_add(o, from, to);
}

const char *omission_parse(const char *text, struct omission *ret_omission)
{
    char copy[OMISSION_TEXT_SIZE];
    *ret_omission = (struct omission){.kind = OMIT_ALL};
    if (text == NULL) {
        return NULL;
    }
    if (strcasecmp(text, NONE) == 0) {
        ret_omission->kind = OMIT_NONE;
        return NULL;
    }
    char *rest = copy;
    if (!str_copy(copy, sizeof(copy), text) || strcmp(strsep(&rest, "."), LISTED) != 0) {
        return USAGE;
    }
    ret_omission->kind = OMIT_LISTED;
    while (rest != NULL) {
        if (!parse_range(strsep(&rest, "."), ret_omission)) {
            return USAGE;
        }
    }
    return NULL;
}

bool omission_text(const struct omission *o, char ret_text[OMISSION_TEXT_SIZE])
{
    static const char *const names[] = {
        [OMIT_ALL] = "", [OMIT_NONE] = NONE, [OMIT_LISTED] = LISTED};
    struct strbuf out = strbuf_over(ret_text, OMISSION_TEXT_SIZE);
    strbuf_put(&out, names[o->kind]);
    for (unsigned i = 0; i < o->n_ranges; i++) {
        strbuf_printf(&out, ".%" PRIu64 "-%" PRIu64, o->ranges[i].from_msn, o->ranges[i].to_msn);
    }
    return strbuf_fits(&out);
}

bool omission_add(struct omission *o, uint64_t from_msn, uint64_t to_msn)
{
    if (o->n_ranges > 0 && o->ranges[o->n_ranges - 1].to_msn == from_msn) {
        o->ranges[o->n_ranges - 1].to_msn = to_msn;
        return true;
    }
    if (o->n_ranges == OMISSION_RANGES_MAX) {
        return false;
    }
    o->ranges[o->n_ranges++] = (struct omission_range){from_msn, to_msn};
    return true;
}

bool omission_lists(const struct omission *o, uint64_t msn)
{
    for (unsigned i = 0; i < o->n_ranges; i++) {
        if (msn >= o->ranges[i].from_msn && msn < o->ranges[i].to_msn) {
            return true;
        }
    }
    return false;
}

bool omission_equal(const struct omission *a, const struct omission *b)
{
    return a->kind == b->kind && a->n_ranges == b->n_ranges &&
           memcmp(a->ranges, b->ranges, a->n_ranges * sizeof(a->ranges[0])) == 0;
}
