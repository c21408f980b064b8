/* Keeps each front node's set of live channels. A home of the directory derives it from its
 * entries. Every other node polls such a home for the changes. */
#include <stdlib.h>

#include "nodes/services/directory/priv.h"
#include "proto/calls/live_set.pb-c.h"
#include "views/stop/stop.h"

#define PAGE_ENTRIES 1024
#define PAUSE_MS     2000
/* A home still has all ends that a copy of this age lacks. An older copy is not used. */
#define AGE_MAX_MS (LIVE_SET_RECENT_MS * 2 / 3)

static uint64_t now_ms(const struct node_directory *d)
{
    return env_now_ns(d->node->env) / 1000000;
}

const struct live_set *directory_live_set(const struct node_directory *d)
{
    return &d->live_set;
}

bool directory_has_live_copy(const struct node_directory *d)
{
    return d->copy.is_complete && now_ms(d) - d->copy.current_ms < AGE_MAX_MS;
}

/* --- At a home of the directory --- */

int directory_live_note(struct node_directory *d, const Weir__DirectoryEntry *entry)
{
    if (!d->is_kept) {
        return 0;
    }
    if (entry->is_gone || !entry->has_video || entry->is_rerun) {
        live_set_end(&d->live_set, entry->channel);
        return 0;
    }
    return live_set_put(&d->live_set, entry->channel, entry->broadcast, entry->started_ms);
}

void directory_live_restart(struct node_directory *d)
{
    call_cancel(&d->copy.call);
    d->copy = (struct directory_copy){0};
    live_set_begin_filling(&d->live_set);
    for (uint32_t p = 0; p < d->n_parts; p++) {
        LIST_FOREACH(it, &d->parts[p].live)
        {
            /* Without memory, the next refresh puts it again. */
            (void)directory_live_note(d, list_entry(it, struct directory_item, in_live)->entry);
        }
    }
}

struct page {
    Weir__LiveSetEntry entries[PAGE_ENTRIES];
    Weir__LiveSetEntry *pointers[PAGE_ENTRIES];
};

static void fill_page(const struct live_set *set, struct page *page, Weir__LiveSetReply *reply)
{
    const struct live_channel *ch = live_set_after(set, reply->position);
    reply->entries = page->pointers;
    for (; ch != NULL && reply->n_entries < PAGE_ENTRIES; ch = live_set_after(set, ch->position)) {
        Weir__LiveSetEntry *entry = &page->entries[reply->n_entries];
        weir__live_set_entry__init(entry);
        entry->channel = message_text(ch->name);
        entry->broadcast = ch->broadcast;
        entry->started_ms = ch->started_ms;
        entry->has_ended = ch->has_ended;
        page->pointers[reply->n_entries++] = entry;
        reply->position = ch->position;
    }
    reply->has_more = ch != NULL;
}

void directory_live_on_call(void *directory, struct incoming *in, const void *message)
{
    const struct node_directory *d = directory;
    const Weir__LiveSetRequest *request = message;
    Weir__LiveSetReply reply = WEIR__LIVE_SET_REPLY__INIT;
    if (!d->is_filled || !views_running_are_current(d->node->views)) {
        call_fail(in, WEIR_EUNAVAILABLE);
        return;
    }
    struct page *page = malloc(sizeof(*page));
    if (page == NULL) {
        call_fail(in, WEIR_ENOMEM);
        return;
    }
    reply.source = d->live_source;
    reply.lacks_channels = directory_lacks_channels(d);
    reply.position = request->source == d->live_source ? request->position : 0;
    fill_page(&d->live_set, page, &reply);
    call_reply(in, &reply.base);
    free(page);
}

/* --- At other nodes --- */

static int apply_entry(struct live_set *set, const Weir__LiveSetEntry *entry)
{
    if (!name_valid(entry->channel)) {
        return WEIR_EPROTO;
    }
    if (entry->has_ended) {
        live_set_end(set, entry->channel);
        return 0;
    }
    return live_set_put(set, entry->channel, entry->broadcast, entry->started_ms);
}

/* After a failure, the same request follows. */
static int apply(struct node_directory *d, const Weir__LiveSetReply *reply)
{
    struct directory_copy *copy = &d->copy;
    if (reply->source != copy->source) {
        live_set_begin_filling(&d->live_set);
        copy->source = reply->source;
        copy->position = 0;
        copy->is_filling = true;
        copy->position_ms = now_ms(d);
    }
    for (size_t i = 0; i < reply->n_entries; i++) {
        int rc = apply_entry(&d->live_set, reply->entries[i]);
        if (rc != 0) {
            return rc;
        }
    }
    copy->position = reply->position;
    if (reply->has_more) {
        copy->lacks_channels |= reply->lacks_channels;
        return 0;
    }
    if (copy->is_filling) {
        live_set_finish_filling(&d->live_set);
    }
    copy->is_filling = false;
    copy->is_complete = true;
    copy->lacks_channels = reply->lacks_channels;
    copy->current_ms = copy->position_ms = now_ms(d);
    return 0;
}

static void fetch(struct node_directory *d);

static void on_reply(void *data, int rc, const void *message)
{
    struct node_directory *d = data;
    const Weir__LiveSetReply *reply = message;
    if (rc == 0 && apply(d, reply) == 0 && reply->has_more) {
        fetch(d);
    }
}

static void fetch(struct node_directory *d)
{
    struct directory_copy *copy = &d->copy;
    Weir__LiveSetRequest request = WEIR__LIVE_SET_REQUEST__INIT;
    if (now_ms(d) - copy->position_ms >= AGE_MAX_MS) {
        copy->source = 0;
    }
    request.source = copy->source;
    request.position = copy->position;
    copy->due_ms = now_ms(d) + PAUSE_MS;
    (void)call_home(d->node, &request.base, on_reply, d, &copy->call); /* else when it is due */
}

void directory_live_tick(struct node_directory *d)
{
    live_set_advance(&d->live_set, now_ms(d), env_wall_ms(d->node->env));
    if (!d->is_kept && d->copy.call == NULL && now_ms(d) >= d->copy.due_ms &&
        views_support_all(d->node->views, VIEW_ACCOUNTS, VIEW_RULES_11)) { /* nodes of 0.4 */
        fetch(d);
    }
}
