#include "views/chat/nonces.h"

#include <assert.h>
#include <string.h>

#include "base/crc32c.h"
#include "views/chat/memory.h"
#include "views/chat/tag_page.h"

#define NONCE_BITS 20
#define NONCE_MASK ((1U << NONCE_BITS) - 1)

uint32_t chat_tag_of(const char *user, const char *nonce)
{
    uint32_t author = crc32c(0, user, strlen(user) + 1);
    return (author & ~NONCE_MASK) | (1 + crc32c(author, nonce, strlen(nonce)) % NONCE_MASK);
}

/* --- Pages --- */

static int page_get(struct fold_txn *txn, const char *name, int64_t number, struct bytes *page)
{
    int rc = view_read_into(txn, KEY(chat_tag_pages, name, number), page);
    if (rc != 0) {
        return rc == WEIR_ENOTFOUND ? WEIR_ECORRUPT : rc;
    }
    return tag_page_is_valid(page) ? 0 : WEIR_ECORRUPT;
}

static int page_add(struct bytes *page, const struct chat_block *block)
{
    for (const struct chat_entry *e = block->entries; e < block->entries + block->n; e++) {
        if (e->tag != 0) {
            tag_page_add(page, (struct tag_row){e->tag, e->offset});
        }
    }
    return bytes_error(page);
}

int chat_tags_store(struct fold_txn *txn, const char *name, struct chat_room *room,
                    const struct chat_block *block)
{
    struct bytes *page = &((struct chat_memory *)fold_state(txn))->page;
    uint32_t n_pages = room->blocks.n_pages;
    int rc = n_pages > 0 ? page_get(txn, name, room->blocks.first_page + n_pages - 1, page) : 0;
    if (rc != 0) {
        return rc;
    }
    if (n_pages == 0 || tag_page_rows(page) >= TAG_PAGE_ROWS) {
        n_pages++;
        bytes_reset(page);
    }
    size_t old_len = page->len;
    rc = page_add(page, block);
    if (rc != 0 || page->len == old_len) {
        return rc;
    }
    room->blocks.n_pages = n_pages;
    const struct table_key *key = KEY(chat_tag_pages, name, room->blocks.first_page + n_pages - 1);
    if (old_len == 0) {
        return view_write(txn, key, page->data, page->len);
    }
    rc = view_append(txn, key, page->data + old_len, page->len - old_len);
    return rc < 0 ? rc : 0;
}

int chat_tags_trim(struct fold_txn *txn, const char *name, struct chat_room *room)
{
    struct bytes *page = &((struct chat_memory *)fold_state(txn))->page;
    int rc = 0;
    while (rc == 0 && room->blocks.n_pages > 0) {
        rc = page_get(txn, name, room->blocks.first_page, page);
        if (rc != 0 || tag_page_row(page, tag_page_rows(page) - 1).offset >= room->kept_from) {
            return rc;
        }
        rc = view_delete(txn, KEY(chat_tag_pages, name, room->blocks.first_page));
        room->blocks.first_page++;
        room->blocks.n_pages--;
    }
    return rc;
}

/* --- Walks over the tags of a room, newest first --- */

struct tag_walk {
    struct fold_txn *txn;
    const char *name;
    const struct chat_room *room;
    uint32_t mask, bits; /* of the tags that it visits */
    int (*visit)(struct tag_walk *w, struct tag_row row);
    void *data;
    bool erases_row;  /* set by `visit` */
    bool has_changed; /* a row of the current page */
};

static int walk_rows(struct tag_walk *w, struct bytes *page)
{
    int rc = 0;
    for (size_t i = tag_page_rows(page); rc == 0 && tag_page_find(page, w->mask, w->bits, &i);) {
        const struct tag_row row = tag_page_row(page, i);
        w->erases_row = false;
        if (row.offset >= w->room->kept_from) {
            rc = w->visit(w, row);
        }
        if (w->erases_row) {
            tag_page_erase(page, i);
            w->has_changed = true;
        }
    }
    return rc;
}

static int walk_open_block(struct tag_walk *w, struct bytes *page)
{
    struct chat_memory *memory = fold_state(w->txn);
    struct chat_block block;
    int rc = chat_block_get(w->txn, w->name, CHAT_OPEN_BLOCK, &memory->value, &block);
    if (rc == 0) {
        rc = page_add(page, &block);
    }
    return rc == 0 ? walk_rows(w, page) : rc;
}

static int walk_page(struct tag_walk *w, int64_t number, struct bytes *page)
{
    int rc = page_get(w->txn, w->name, number, page);
    if (rc != 0) {
        return rc;
    }
    w->has_changed = false;
    int result = walk_rows(w, page);
    if (result >= 0 && w->has_changed) {
        rc = view_write(w->txn, KEY(chat_tag_pages, w->name, number), page->data, page->len);
    }
    return rc != 0 ? rc : result;
}

static int walk_tags(struct tag_walk *w)
{
    struct bytes page;
    bytes_init(&page, FOLD_VALUE_MAX);
    int rc = w->room->blocks.n_open > 0 ? walk_open_block(w, &page) : 0;
    for (uint32_t i = w->room->blocks.n_pages; rc == 0 && i > 0; i--) {
        rc = walk_page(w, w->room->blocks.first_page + i - 1, &page);
    }
    bytes_close(&page);
    return rc;
}

static int message_of(const struct tag_walk *w, struct tag_row row,
                      const Weir__ChatMessage **ret_message)
{
    struct chat_item item;
    int rc = chat_item_get(w->txn, w->name, row.offset, &item);
    if (rc != 0) {
        return rc;
    }
    const Weir__ChatRecord *r = item.record;
    if (r == NULL || r->body_case != CHAT_BODY(MESSAGE)) {
        return WEIR_ECORRUPT;
    }
    *ret_message = r->message;
    return 0;
}

/* --- By nonce --- */

static int add_to_filter(struct tag_walk *w, struct tag_row row)
{
    tag_filter_add(w->data, row.tag);
    return 0;
}

/* Without memory, the room has none. */
static int filter_of(struct fold_txn *txn, const char *name, const struct chat_room *room,
                     struct tag_filter **ret_filter)
{
    struct lru *all = &((struct chat_memory *)fold_state(txn))->filters;
    *ret_filter = tag_filter_find(all, fold_partition(txn), name);
    if (*ret_filter != NULL) {
        return 0;
    }
    struct tag_walk w = {.txn = txn, .name = name, .room = room, .visit = add_to_filter};
    w.data = tag_filter_new(all, fold_partition(txn), name, room->blocks.n_pages * TAG_PAGE_ROWS);
    int rc = w.data != NULL ? walk_tags(&w) : 0;
    if (rc != 0) {
        tag_filter_free(all, w.data);
        return rc;
    }
    *ret_filter = w.data;
    return 0;
}

void chat_tag_added(struct fold_txn *txn, const char *name, uint32_t tag)
{
    struct lru *all = &((struct chat_memory *)fold_state(txn))->filters;
    struct tag_filter *filter = tag_filter_find(all, fold_partition(txn), name);
    if (filter != NULL && tag_filter_is_full(filter)) {
        tag_filter_free(all, filter);
    } else if (filter != NULL) {
        tag_filter_add(filter, tag);
    }
}

struct nonce_search {
    const Weir__ChatMessage *message;
    struct chat_nonce *result;
};

static int compare_nonce(struct tag_walk *w, struct tag_row row)
{
    const struct nonce_search *s = w->data;
    const Weir__ChatMessage *kept = NULL;
    int rc = message_of(w, row, &kept);
    if (rc != 0) {
        return rc;
    }
    s->result->free_tag = 0;
    if (strcmp(kept->user, s->message->user) == 0 && strcmp(kept->nonce, s->message->nonce) == 0) {
        s->result->first = row.offset;
    }
    return 1;
}

static int find_tag(struct fold_txn *txn, const char *name, const struct chat_room *room,
                    struct nonce_search search)
{
    struct tag_filter *filter = NULL;
    struct tag_walk w = {.txn = txn,
                         .name = name,
                         .room = room,
                         .mask = UINT32_MAX,
                         .bits = search.result->free_tag,
                         .visit = compare_nonce,
                         .data = &search};
    int rc = filter_of(txn, name, room, &filter);
    if (rc == 0 && (filter == NULL || tag_filter_may_have(filter, w.bits))) {
        rc = walk_tags(&w);
    }
    return rc < 0 ? rc : 0;
}

int chat_nonce_find(struct fold_txn *txn, const char *name, const struct chat_room *room,
                    const Weir__ChatMessage *m, struct chat_nonce *ret_nonce)
{
    struct bytes *value = &((struct chat_memory *)fold_state(txn))->value;
    *ret_nonce = (struct chat_nonce){.first = -1};
    if (m->nonce[0] == '\0') {
        return 0;
    }
    int rc = view_read_into(txn, KEY(chat_nonces, name, m->user, m->nonce), value);
    if (rc == 0 && value->len == 8) {
        ret_nonce->first = (int64_t)load_be64(value->data);
    }
    if (rc != WEIR_ENOTFOUND) {
        return rc;
    }
    ret_nonce->free_tag = chat_tag_of(m->user, m->nonce);
    if (!chat_room_has_blocks(room)) {
        return 0;
    }
    return find_tag(txn, name, room, (struct nonce_search){m, ret_nonce});
}

int chat_nonce_put(struct fold_txn *txn, const char *name, const Weir__ChatMessage *m,
                   int64_t offset)
{
    const struct table_key *key = KEY(chat_nonces, name, m->user, m->nonce);
    return m->nonce[0] != '\0' ? view_put_number(txn, key, offset) : 0;
}

/* --- By author --- */

static int compare_author(struct tag_walk *w, struct tag_row row)
{
    const struct chat_tagged *tagged = w->data;
    const Weir__ChatMessage *kept = NULL;
    int rc = message_of(w, row, &kept);
    if (rc != 0 || strcmp(kept->user, tagged->user) != 0) {
        return rc;
    }
    rc = tagged->cb(tagged->data, row.offset);
    w->erases_row = rc == 0 && tagged->erases;
    return rc;
}

int chat_tagged_each(struct fold_txn *txn, const struct chat_tagged *tagged)
{
    struct chat_room room;
    struct chat_tagged wanted = *tagged;
    struct tag_walk w = {.txn = txn,
                         .name = tagged->room,
                         .room = &room,
                         .mask = ~NONCE_MASK,
                         .bits = chat_tag_of(tagged->user, "") & ~NONCE_MASK,
                         .visit = compare_author,
                         .data = &wanted};
    int rc = chat_room_get(txn, tagged->room, &room);
    if (rc != 0) {
        return rc;
    }
    assert(!tagged->erases || room.blocks.n_open == 0);
    return walk_tags(&w);
}
