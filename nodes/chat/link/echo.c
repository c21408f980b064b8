/* IRC clients show their own messages themselves. A relay gets the event and the `ack` on different
 * connections, so it remembers each message until its event has arrived. */
#include <stdio.h>
#include <stdlib.h>

#include "nodes/chat/irc/irc.h"
#include "nodes/chat/link/forward_priv.h"

#define ECHOES_PER_VIEWER_MAX 32
#define KEY_SIZE              (2 * (NAME_LEN_MAX + 1) + CHAT_NONCE_MAX + 1)

struct echo {
    struct forward *forward;
    struct map_link link;
    struct list of_viewer;
    char key[KEY_SIZE];
};

static void write_key(char ret_key[KEY_SIZE], const char *room, const char *user, const char *nonce)
{
    (void)snprintf(ret_key, KEY_SIZE, "%.*s %.*s %.*s", NAME_LEN_MAX, room, NAME_LEN_MAX, user,
                   CHAT_NONCE_MAX, nonce);
}

static struct echo *find(struct chat *chat, const char *room, const char *user, const char *nonce)
{
    char key[KEY_SIZE];
    write_key(key, room, user, nonce);
    return MAP_GET(&chat->echoes, key, struct echo, key);
}

static void echo_free(struct echo *e)
{
    map_remove(&e->forward->conn->chat->echoes, &e->link);
    list_remove(&e->of_viewer);
    e->forward->n_echoes--;
    free(e);
}

void echo_cancel(struct forward *f, const char *room, const char *nonce)
{
    struct echo *e = find(f->conn->chat, room, f->conn->user, nonce);
    if (e != NULL) {
        echo_free(e);
    }
}

void echo_expect(struct forward *f, const char *room, const char *nonce)
{
    echo_cancel(f, room, nonce);
    struct echo *e = conn_sub(f->conn, room) != NULL ? calloc(1, sizeof(*e)) : NULL;
    if (e == NULL) {
        return;
    }
    if (f->n_echoes == ECHOES_PER_VIEWER_MAX) {
        echo_free(list_entry(f->echoes.next, struct echo, of_viewer));
    }
    e->forward = f;
    write_key(e->key, room, f->conn->user, nonce);
    map_add(&f->conn->chat->echoes, &e->link, map_hash_text(e->key));
    list_push_back(&f->echoes, &e->of_viewer);
    f->n_echoes++;
}

void echoes_forget(struct forward *f)
{
    LIST_FOREACH_SAFE(it, next, &f->echoes)
    {
        echo_free(list_entry(it, struct echo, of_viewer));
    }
}

void forward_skip_echo(struct chat *chat, const char *room, const char *user, const char *nonce,
                       int64_t offset)
{
    struct echo *e = find(chat, room, user, nonce);
    if (e != NULL) {
        irc_skip_event(e->forward->conn, room, offset);
        echo_free(e);
    }
}
