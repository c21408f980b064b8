/* Notes for each reader of a served partition which videos it must read again. */
#include <stdlib.h>

#include "nodes/services/directory/priv.h"
#include "views/stop/stop.h"

#define SUBSCRIPTIONS_MAX 32 /* of a partition; only the homes of the directory need one */
#define IDLE_NS           UINT64_C(120000000000)

static struct directory_subscription *subscription_at(struct list *it)
{
    return list_entry(it, struct directory_subscription, link);
}

static bool is_local(const struct directory_subscription *s)
{
    return s == s->part->videos.subscription;
}

void directory_unsubscribe(struct directory_subscription *s)
{
    if (s == NULL) {
        return;
    }
    if (is_local(s)) {
        s->part->videos.subscription = NULL;
    }
    if (s->waiter != NULL) {
        call_fail(s->waiter, WEIR_EUNAVAILABLE);
    }
    s->part->n_video_changes++; /* so that its reader asks, and notices */
    list_remove(&s->link);
    findable_clear(&s->unread);
    work_close(&s->work);
    bytes_close(&s->page);
    free(s);
}

void directory_unsubscribe_all(struct directory_part *part)
{
    LIST_FOREACH_SAFE(it, next, &part->subscriptions)
    {
        directory_unsubscribe(subscription_at(it));
    }
}

void directory_unsubscribe_idle(struct directory_part *part)
{
    size_t n = 0;
    LIST_FOREACH(it, &part->subscriptions)
    {
        n++;
    }
    LIST_FOREACH_SAFE(it, next, &part->subscriptions)
    {
        struct directory_subscription *s = subscription_at(it);
        bool is_idle = env_now_ns(part->directory->node->env) - s->used_ns >= IDLE_NS;
        if (!is_local(s) && (is_idle || n > SUBSCRIPTIONS_MAX)) {
            directory_unsubscribe(s);
            n--;
        }
    }
}

int directory_subscribe(struct directory_part *part, struct directory_subscription **ret_new)
{
    const struct node *node = part->directory->node;
    directory_unsubscribe_idle(part);
    struct directory_subscription *s = calloc(1, sizeof(*s));
    if (s == NULL) {
        return WEIR_ENOMEM;
    }
    s->part = part;
    findable_init(&s->unread, node->views);
    bytes_init(&s->page, DIRECTORY_ANSWER_MAX);
    list_push_back(&part->subscriptions, &s->link);
    int rc = work_init(node->env, &s->work);
    s->work.data = s;
    for (uint32_t p = 0; rc >= 0 && p < views_partitions(node->views, VIEW_LIFECYCLE); p++) {
        if (directory_part_covers(part, VIEW_LIFECYCLE, p) &&
            views_can_read(node->views, VIEW_LIFECYCLE, p)) {
            rc = findable_note_partition(&s->unread, p);
        }
    }
    if (rc < 0) {
        directory_unsubscribe(s);
        return rc;
    }
    *ret_new = s;
    return 0;
}

/* `rc` is the result of a note. A reader that is too far behind starts again. */
static void announce(struct directory_subscription *s, int rc)
{
    struct directory_part *part = s->part;
    if (rc == 0) {
        return;
    }
    if (rc < 0) {
        directory_unsubscribe(s);
    }
    part->n_video_changes++;
    directory_videos_check(part);
}

void directory_note_channel(struct directory_part *part, const char *channel)
{
    LIST_FOREACH_SAFE(it, next, &part->subscriptions)
    {
        struct directory_subscription *s = subscription_at(it);
        announce(s, findable_note_channel(&s->unread, channel));
    }
}

void directory_note_event(struct directory_part *part, const struct view_event *event)
{
    LIST_FOREACH_SAFE(it, next, &part->subscriptions)
    {
        struct directory_subscription *s = subscription_at(it);
        announce(s, findable_note_event(&s->unread, event));
    }
}
