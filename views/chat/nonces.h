/* Finds the kept messages of a room by their nonce, and by their author.
 *
 * A message in a block has a tag instead of a key in chat_nonces: 12 bits of a hash of its author,
 * and 20 bits of a hash of author and nonce. The item confirms each match. No two kept messages of
 * a room have the same tag: the later one gets a key. So chosen nonces can't make a search read
 * many items.
 *
 * The open block has its own tags. Those of closed blocks are in pages (tag_page.h). */
#ifndef VIEWS_CHAT_NONCES_H
#define VIEWS_CHAT_NONCES_H

#include "views/chat/items.h"

/* Never 0. Stored: never change it. Pure. */
uint32_t chat_tag_of(const char *user, const char *nonce);

struct chat_nonce {
    int64_t first;     /* the kept or held message that has it; -1: none */
    uint32_t free_tag; /* for a new message; 0: it needs a key */
};
int chat_nonce_find(struct fold_txn *txn, const char *name, const struct chat_room *room,
                    const Weir__ChatMessage *m, struct chat_nonce *ret_nonce);
/* Gives the message's nonce a key, if it has a nonce. */
int chat_nonce_put(struct fold_txn *txn, const char *name, const Weir__ChatMessage *m,
                   int64_t offset);

/* For each tag that enters the open block. */
void chat_tag_added(struct fold_txn *txn, const char *name, uint32_t tag);
/* For a block that is closed, and after kept_from has risen. The caller stores the room. */
int chat_tags_store(struct fold_txn *txn, const char *name, struct chat_room *room,
                    const struct chat_block *block);
int chat_tags_trim(struct fold_txn *txn, const char *name, struct chat_room *room);

/* The messages of a user that have tags, newest first. A non-zero result of cb ends the walk and is
 * returned. */
struct chat_tagged {
    const char *room, *user;
    bool erases; /* each tag for which cb returns 0; the room must have no open block */
    chat_offset_cb cb;
    void *data;
};
int chat_tagged_each(struct fold_txn *txn, const struct chat_tagged *tagged);

#endif
