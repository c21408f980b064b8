#include "nodes/site/gate/unicode.h"

#include <stdlib.h>

#define DECOMPOSED_MAX 32 /* code points of one; Unicode's longest has 18 */

struct mark {
    int32_t code;
    int32_t combining_class;
    size_t position;
};

static int32_t class_of(int32_t code)
{
    return utf8proc_get_property(code)->combining_class;
}

static int compare_marks(const void *left, const void *right)
{
    const struct mark *a = left;
    const struct mark *b = right;
    if (a->combining_class != b->combining_class) {
        return a->combining_class - b->combining_class;
    }
    return (a->position > b->position) - (a->position < b->position);
}

static bool sort_marks(int32_t *codes, size_t n)
{
    struct mark *marks = malloc(n * sizeof(*marks));
    if (marks == NULL) {
        return false;
    }
    for (size_t i = 0; i < n; i++) {
        marks[i] = (struct mark){codes[i], class_of(codes[i]), i};
    }
    qsort(marks, n, sizeof(*marks), compare_marks);
    for (size_t i = 0; i < n; i++) {
        codes[i] = marks[i].code;
    }
    free(marks);
    return true;
}

/* The canonical order: each run of marks is sorted by class, and equal ones keep their order. */
static bool order_marks(int32_t *codes, size_t n)
{
    size_t start = 0;
    for (size_t end = 0; end <= n; end++) {
        if (end < n && class_of(codes[end]) != 0) {
            continue;
        }
        if (end - start > 1 && !sort_marks(codes + start, end - start)) {
            return false;
        }
        start = end + 1;
    }
    return true;
}

/* Returns the number of code points, or -1. Without `codes`, it only counts them. */
static utf8proc_ssize_t decompose(const uint8_t *text, utf8proc_option_t options,
                                  utf8proc_custom_func replace, int32_t *codes)
{
    int32_t unused[DECOMPOSED_MAX];
    utf8proc_ssize_t n = 0;
    while (*text != '\0') {
        int32_t code = 0;
        utf8proc_ssize_t len = utf8proc_iterate(text, -1, &code);
        if (len < 0) {
            return -1;
        }
        text += len;
        code = replace != NULL ? replace(code, NULL) : code;
        int32_t *out = codes != NULL ? codes + n : unused;
        utf8proc_ssize_t added = utf8proc_decompose_char(code, out, DECOMPOSED_MAX, options, NULL);
        if (added < 0 || added > DECOMPOSED_MAX) {
            return -1;
        }
        n += added;
    }
    return n;
}

char *unicode_map(const char *text, utf8proc_option_t options, utf8proc_custom_func replace)
{
    utf8proc_ssize_t n = decompose((const uint8_t *)text, options, replace, NULL);
    int32_t *codes = n >= 0 ? calloc((size_t)n + 1, sizeof(*codes)) : NULL;
    if (codes == NULL) {
        return NULL;
    }
    (void)decompose((const uint8_t *)text, options, replace, codes);
    utf8proc_ssize_t len = -1;
    if (order_marks(codes, (size_t)n)) {
        len = utf8proc_reencode(codes, n, options); /* in place */
    }
    if (len < 0) {
        free(codes);
        return NULL;
    }
    char *smaller = realloc(codes, (size_t)len + 1);
    return smaller != NULL ? smaller : (char *)codes;
}
