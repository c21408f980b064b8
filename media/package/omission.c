#include "media/package/omission.h"

#include <inttypes.h>
#include <string.h>
#include <strings.h>
#include <sys/param.h>

#include "base/text/strbuf.h"
#include "media/package/path.h"

#define ALL    "omit-all"
#define LISTED "omit-lost"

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

const char *omission_parse_parameter(const char *text, enum omission_kind *ret_kind)
{
    const bool is_none = text != NULL && strcasecmp(text, "none") == 0;
    *ret_kind = is_none ? OMIT_NONE : OMIT_ALL;
    return is_none || text == NULL || strcasecmp(text, "all") == 0 ? NULL
                                                                   : "omit must be none or all";
}

bool omission_parse_folder(const char *text, struct omission *ret_omission)
{
    char copy[OMISSION_FOLDER_SIZE - 1]; /* without the slash */
    char *rest = copy;
    *ret_omission = (struct omission){.kind = OMIT_ALL};
    if (!str_copy_n(copy, sizeof(copy), text, strcspn(text, "/"))) {
        return false;
    }
    if (strcmp(copy, ALL) == 0) {
        return true;
    }
    ret_omission->kind = OMIT_LISTED;
    bool is_valid = strcmp(strsep(&rest, "."), LISTED) == 0;
    while (is_valid && rest != NULL) {
        is_valid = parse_range(strsep(&rest, "."), ret_omission);
    }
    return is_valid;
}

bool omission_folder(const struct omission *o, char ret_folder[OMISSION_FOLDER_SIZE])
{
    struct strbuf out = strbuf_over(ret_folder, OMISSION_FOLDER_SIZE);
    if (o->kind == OMIT_NONE) {
        return true;
    }
    strbuf_put(&out, o->kind == OMIT_ALL ? ALL : LISTED);
    for (unsigned i = 0; i < o->n_ranges; i++) {
        strbuf_printf(&out, ".%" PRIu64 "-%" PRIu64, o->ranges[i].from_msn, o->ranges[i].to_msn);
    }
    strbuf_put(&out, "/");
    return strbuf_fits(&out);
}

bool omission_add(struct omission *o, uint64_t from_msn, uint64_t to_msn)
{
    if (o->n_ranges > 0 && o->ranges[o->n_ranges - 1].to_msn >= from_msn) {
        o->ranges[o->n_ranges - 1].to_msn = MAX(o->ranges[o->n_ranges - 1].to_msn, to_msn);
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
