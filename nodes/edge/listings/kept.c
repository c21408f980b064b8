#include "nodes/edge/listings/kept.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/murmur2.h"

#define SLOTS     512
#define BYTES_MAX 262144 /* of one answer */

struct edge_kept {
    struct slot {
        char *name; /* NULL: empty */
        char state[EDGE_STATE_MAX];
        struct http_body *body;
    } slots[SLOTS];
};

int edge_kept_new(struct edge_kept **ret_kept)
{
    *ret_kept = calloc(1, sizeof(**ret_kept));
    return *ret_kept != NULL ? 0 : WEIR_ENOMEM;
}

static void slot_clear(struct slot *s)
{
    free(s->name);
    http_body_unref(s->body);
    s->name = NULL;
    s->body = NULL;
}

void edge_kept_free(struct edge_kept *kept)
{
    for (unsigned i = 0; kept != NULL && i < SLOTS; i++) {
        slot_clear(&kept->slots[i]);
    }
    free(kept);
}

static unsigned slot_of(const char *name)
{
    return murmur2(name, strlen(name)) % SLOTS;
}

struct http_body *edge_kept_find(const struct edge_kept *kept, const char *name, const char *state)
{
    const struct slot *s = &kept->slots[slot_of(name)];
    return s->name != NULL && strcmp(s->state, state) == 0 && strcmp(s->name, name) == 0
               ? http_body_ref(s->body)
               : NULL;
}

void edge_kept_add(struct edge_kept *kept, const char *name, const char *state,
                   struct http_body *body)
{
    struct slot *s = &kept->slots[slot_of(name)];
    if (body->len > BYTES_MAX) {
        return;
    }
    char *own = strdup(name);
    slot_clear(s);
    if (own != NULL) {
        s->name = own;
        s->body = http_body_ref(body);
        (void)snprintf(s->state, sizeof(s->state), "%s", state);
    }
}
