#include "views/look_alike.h"

#include <string.h>

#define STEM_MIN 3

static void reduce(const char *name, size_t len, char *out)
{
    static const char from[] = "0123456789i", to[] = "olzeasgtbgl";
    size_t n = 0;
    for (size_t i = 0; i < len; i++) {
        const char *known = strchr(from, name[i]);
        char c = known != NULL ? to[known - from] : name[i];
        if (strncmp(name + i, "rn", 2) == 0 || strncmp(name + i, "vv", 2) == 0) {
            c = name[i++] == 'r' ? 'm' : 'w';
        }
        if (c != '_' && (n == 0 || out[n - 1] != c)) {
            out[n++] = c;
        }
    }
    out[n] = '\0';
}

struct skeletons skeletons_of(const char *name)
{
    struct skeletons s;
    size_t len = strlen(name);
    reduce(name, len, s.of[0]);
    while (len > STEM_MIN && name[len - 1] < 'a') {
        len--;
    }
    reduce(name, len, s.of[1]);
    return s;
}

bool names_look_alike(const char *a, const char *b)
{
    const struct skeletons x = skeletons_of(a), y = skeletons_of(b);
    bool alike = false;
    for (unsigned i = 0; i < SKELETONS * SKELETONS; i++) {
        alike |= strcmp(x.of[i / SKELETONS], y.of[i % SKELETONS]) == 0;
    }
    return alike && strcmp(a, b) != 0;
}
