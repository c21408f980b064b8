#include "nodes/commands/restore/added.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "views/ladder/ladder.h"

int added_note_loss(struct names *lost, const char *object)
{
    char name[LIFECYCLE_OBJECT_MAX + 1];
    (void)snprintf(name, sizeof(name), "%.*s", (int)strcspn(object, "-"), object);
    return names_put(lost, name, 0);
}

struct search {
    const struct names *lost;
    uint64_t broadcast;
};

static int id_if_lost(void *data, const struct lifecycle_rendition *r)
{
    const struct search *s = data;
    char name[LIFECYCLE_OBJECT_MAX + 1];
    (void)snprintf(name, sizeof(name), "%016" PRIx64 "/%s", s->broadcast, r->name);
    return names_have(s->lost, name) ? (int)r->id : 0;
}

/* The id of the next one to remove, 0, or an error. */
static int find_next(struct views *views, const char *channel, struct search *s)
{
    struct recording r;
    int rc = recording_open(views, channel, s->broadcast, &r);
    recording_close(&r);
    if (rc != 0 || !r.ladder.exists) {
        return rc == WEIR_ENOTFOUND ? 0 : rc;
    }
    if (r.ladder.unfinished != 0) {
        return (int)r.ladder.unfinished;
    }
    return lifecycle_renditions(views, channel, s->broadcast, id_if_lost, s);
}

int added_remove_lost(struct history *h, const struct names *lost, const char *channel,
                      uint64_t broadcast, struct error *err)
{
    struct search search = {lost, broadcast};
    Weir__LadderEnd m = WEIR__LADDER_END__INIT;
    m.broadcast_id = broadcast;
    m.how = LADDER_LOST;
    int id = 0;
    while ((id = find_next(h->restore->views, channel, &search)) > 0) {
        m.rendition = (uint32_t)id;
        int rc = history_append(h, channel, &m.base, err);
        if (rc != 0) {
            return rc;
        }
    }
    return id;
}
