#include "nodes/services/journal/published.h"

#include <string.h>
#include <sys/param.h>

#include "base/fiber/fiber.h"
#include "nodes/homes/homes.h"
#include "nodes/services/journal/priv.h"

static bool has_journal(const struct node *node, const struct lifecycle_channel *recorded)
{
    return node->journals != NULL && recorded != NULL && recorded->journal.is_open;
}

static struct journal_copy *copy_of(const struct node *node,
                                    const struct lifecycle_channel *recorded)
{
    if (!has_journal(node, recorded)) {
        return NULL;
    }
    const struct journal_id id = journal_id_of(recorded->name, recorded->worker_epoch);
    return journal_find(&node->journals->copies, &id);
}

static bool is_known(const struct journal_copy *c, const struct lifecycle_channel *recorded)
{
    struct journal_steps steps;
    journal_view_steps(recorded, &steps);
    return journal_member_is_known(&c->member, &steps);
}

static int apply_entries(struct journal_copy *c)
{
    c->previewed = MAX(c->previewed, c->member.tail.base);
    for (; c->previewed < journal_member_visible(&c->member); c->previewed++) {
        const struct journal_item *item = journal_item_at(&c->member.tail, c->previewed + 1);
        int rc = lifecycle_preview_apply(c->preview, item->record, item->published_ms);
        if (rc != VERDICT_OK && rc != VERDICT_DUPLICATE) {
            return MIN(rc, 0); /* after a verdict, the rest waits for the view */
        }
    }
    return 0;
}

/* Leaves c->preview NULL if the view has everything. */
static int update_preview(struct journal_copy *c, const struct lifecycle_channel *recorded)
{
    if (c->preview != NULL && !lifecycle_preview_is_of(c->preview, recorded)) {
        lifecycle_preview_free(c->preview);
        c->preview = NULL;
    }
    if (c->preview == NULL) {
        if (journal_member_visible(&c->member) == c->member.tail.base) {
            return 0;
        }
        c->previewed = 0;
        int rc = lifecycle_preview_new(c->journals->node->views, recorded, &c->preview);
        if (rc != 0) {
            return rc;
        }
    }
    return apply_entries(c);
}

/* NULL: the view is all that this node can show. */
static const struct lifecycle_preview *preview_of(const struct node *node,
                                                  const struct lifecycle_channel *recorded)
{
    struct journal_copy *c = copy_of(node, recorded);
    return c != NULL && update_preview(c, recorded) == 0 ? c->preview : NULL;
}

const struct lifecycle_channel *published_live(const struct node *node, const char *channel)
{
    const struct lifecycle_channel *recorded = lifecycle_live(node->views, channel);
    const struct lifecycle_preview *preview = preview_of(node, recorded);
    if (preview == NULL) {
        return recorded;
    }
    return fiber_lend(lifecycle_preview_channel(preview), sizeof(*recorded));
}

bool published_is_known(const struct node *node, const char *channel)
{
    const struct lifecycle_channel *recorded = lifecycle_live(node->views, channel);
    if (!has_journal(node, recorded)) {
        return true;
    }
    struct journal_copy *c = copy_of(node, recorded);
    if (c == NULL) {
        return false;
    }
    bool can_show = is_known(c, recorded) && update_preview(c, recorded) == 0;
    c->was_known &= can_show; /* the caller may wait for the next announcement */
    return can_show;
}

int published_init(const struct node *node, const char *channel, uint64_t broadcast,
                   uint32_t rendition, uint32_t init, struct lifecycle_object *ret_object)
{
    const struct lifecycle_channel *recorded = lifecycle_live(node->views, channel);
    if (recorded != NULL && recorded->broadcast.id == broadcast) {
        const struct lifecycle_preview *preview = preview_of(node, recorded);
        if (preview != NULL && lifecycle_preview_init(preview, rendition, init, ret_object) == 0) {
            return 0;
        }
    }
    return lifecycle_init(node->views, channel, broadcast, rendition, init, ret_object);
}

static int lacks_this_node(void *data, const struct lifecycle_channel *channel)
{
    const struct node *node = ((const struct journals *)data)->node;
    const struct lifecycle_journal *journal = &channel->journal;
    const struct journal_copy *c = copy_of(node, channel);
    if (!journal->is_open ||
        homes_state(node->homes, homes_partition(node->homes, channel->name)) != HOME_SERVING) {
        return 0;
    }
    for (unsigned i = 0; i < journal->n_members; i++) {
        if (strcmp(journal->members[i].node, node->self->name) == 0) {
            return c == NULL || journal->members[i].incarnation != c->member.incarnation;
        }
    }
    return journal->n_members < JOURNAL_MEMBERS_MAX;
}

bool journals_name_this_node(const struct node *node)
{
    return node->journals == NULL ||
           lifecycle_live_each(node->views, lacks_this_node, node->journals) == 0;
}

/* --- Listeners --- */

void published_listen(const struct node *node, struct published_listener *listener)
{
    list_init(&listener->link);
    if (node->journals != NULL) {
        list_push_back(&node->journals->listeners, &listener->link);
    }
}

void published_unlisten(struct published_listener *listener)
{
    list_remove(&listener->link);
}

static void notify(struct journals *j, const struct lifecycle_outcome *outcome)
{
    LIST_FOREACH_SAFE(it, next, &j->listeners)
    {
        const struct published_listener *listener = list_entry(it, struct published_listener, link);
        listener->cb(listener->data, outcome);
    }
}

static void on_announce(struct env_defer *defer)
{
    struct journal_copy *c = defer->data;
    const struct lifecycle_channel *recorded = journal_in_view(c->journals, &c->key.id);
    struct journal_steps changed = {0};
    if (recorded == NULL || !is_known(c, recorded)) {
        c->was_known = false;
        return;
    }
    struct lifecycle_outcome outcome = {.channel = c->key.id.channel,
                                        .broadcast = recorded->broadcast.id};
    if (!c->was_known) {
        c->was_known = true;
        notify(c->journals, &outcome);
    }
    c->announced = MAX(c->announced, c->member.tail.base);
    while (c->announced < journal_member_visible(&c->member)) {
        const struct journal_entry *e = journal_tail_at(&c->member.tail, ++c->announced);
        (void)journal_steps_set(&changed, e->rendition, e->step);
    }
    outcome.has_rendition = true;
    for (unsigned i = 0; i < changed.n; i++) {
        outcome.rendition = changed.at[i].rendition;
        notify(c->journals, &outcome);
    }
}

void published_announce(struct journal_copy *copy)
{
    env_defer(copy->journals->node->env, &copy->announce, on_announce);
}
