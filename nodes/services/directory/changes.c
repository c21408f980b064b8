/* Replies to a home of the directory with the changes of a served partition. */
#include <string.h>

#include "nodes/services/directory/priv.h"
#include "proto/calls/lists.pb-c.h"
#include "proto/checksummed.h"
#include "proto/messages.h"
#include "views/stop/stop.h"

#define PAGE_ENTRIES 256

/* A new source makes all readers start again. */
static void update_source(struct directory_part *part)
{
    if (part->source == 0) {
        part->source = env_random_u64(part->directory->node->env) | 1;
        memset((void *)part->page_ends, 0, sizeof(part->page_ends));
    }
}

static const struct directory_item *item_at(struct list *it)
{
    return list_entry(it, struct directory_item, in_part);
}

/* The first item behind the position, or the list's head. A reader of many pages continues at the
 * end of its last one; all others are near the end of the list. */
static struct list *first_behind(struct directory_part *part, uint64_t position)
{
    struct list *head = &part->items;
    if (position == 0) {
        return head->next;
    }
    for (unsigned i = 0; i < DIRECTORY_PAGE_ENDS; i++) {
        if (part->page_ends[i] != NULL && item_at(part->page_ends[i])->position == position) {
            return part->page_ends[i]->next;
        }
    }
    struct list *it = head;
    while (it->prev != head && item_at(it->prev)->position > position) {
        it = it->prev;
    }
    return it;
}

static void pack_page(struct directory_part *part, uint64_t position, struct bytes *out)
{
    Weir__DirectoryEntry *entries[PAGE_ENTRIES];
    Weir__DirectoryChanges changes = WEIR__DIRECTORY_CHANGES__INIT;
    struct list *it = first_behind(part, position);
    changes.version = DIRECTORY_VERSION;
    changes.source = part->source;
    changes.position = position;
    changes.entries = entries;
    for (; it != &part->items && changes.n_entries < PAGE_ENTRIES; it = it->next) {
        entries[changes.n_entries++] = item_at(it)->entry;
        changes.position = item_at(it)->position;
    }
    changes.has_more = it != &part->items;
    if (changes.has_more) {
        part->page_ends[part->n_pages++ % DIRECTORY_PAGE_ENDS] = it->prev;
    }
    checksummed_begin(out);
    message_pack(out, &changes.base);
    checksummed_end(out);
}

static bool can_list(const struct node_directory *d, const Weir__DirectoryRequest *request)
{
    if (request->partition >= d->n_parts || d->describe == NULL) {
        return false;
    }
    const struct directory_part *part = &d->parts[request->partition];
    return part->input == INPUT_VIEWS && part->is_filled &&
           (request->lagging || views_running_are_current(d->node->views));
}

void directory_on_call(void *directory, struct incoming *in, const void *request)
{
    struct node_directory *d = directory;
    const Weir__DirectoryRequest *wanted = request;
    Weir__DirectoryReply reply = WEIR__DIRECTORY_REPLY__INIT;
    struct bytes page;
    if (!can_list(d, wanted) || directory_refresh_if_due(d) != 0) {
        call_fail(in, WEIR_EUNAVAILABLE);
        return;
    }
    struct directory_part *part = &d->parts[wanted->partition];
    update_source(part);
    bytes_init(&page, DIRECTORY_ANSWER_MAX);
    pack_page(part, wanted->source == part->source ? wanted->position : 0, &page);
    reply.changes = (ProtobufCBinaryData){page.len, page.data};
    if (bytes_error(&page) == 0) {
        call_reply(in, &reply.base);
    } else {
        call_fail(in, WEIR_ENOMEM);
    }
    bytes_close(&page);
}
