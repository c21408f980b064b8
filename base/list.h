/* Intrusive doubly linked list with a head. Embed `struct list` in the element; container_of gets
 * it back. list_init before use; list_remove leaves the element initialised, so removing twice is
 * harmless. */
#ifndef BASE_LIST_H
#define BASE_LIST_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct list {
    struct list *next, *prev;
};

#define container_of(ptr, type, member) ((type *)(void *)((char *)(ptr) - offsetof(type, member)))
#define list_entry(ptr, type, member)   container_of(ptr, type, member)

#ifdef __clang_analyzer__
struct list *list_next(struct list *l); /* see below */
#else
#define list_next(l) ((l)->next)
#endif
/* Iterates; the body must not remove elements. To pop elements and run their callbacks, first move
 * the queue out with list_move_all. */
#define LIST_FOREACH(it, head)                                                                     \
    for (struct list *it = list_next(head); it != (head); it = list_next(it))
/* As above; the body may remove `it` itself. */
#define LIST_FOREACH_SAFE(it, nx, head)                                                            \
    for (struct list *it = list_next(head), *nx = it->next; it != (head); it = nx, nx = it->next)

static inline void list_init(struct list *l)
{
    l->next = l;
    l->prev = l;
}

#ifdef __clang_analyzer__
/* The analyzer does not track elements that leave their list, and warns about them. So it sees only
 * declarations. */
bool list_empty(struct list *l);
void list_push_back(struct list *head, struct list *el);
void list_push_front(struct list *head, struct list *el);
void list_remove(struct list *el);
struct list *list_pop(struct list *head);
void list_move_all(struct list *to, struct list *from);
#define list_empty(l) list_empty((struct list *)(void *)(uintptr_t)(l))
#else
static inline bool list_empty(const struct list *l)
{
    return l->next == l;
}

static inline void list_push_back(struct list *head, struct list *el)
{
    el->prev = head->prev;
    el->next = head;
    head->prev->next = el;
    head->prev = el;
}

static inline void list_push_front(struct list *head, struct list *el)
{
    el->next = head->next;
    el->prev = head;
    head->next->prev = el;
    head->next = el;
}

static inline void list_remove(struct list *el)
{
    el->prev->next = el->next;
    el->next->prev = el->prev;
    list_init(el);
}

/* First element, removed; NULL when empty. */
static inline struct list *list_pop(struct list *head)
{
    if (list_empty(head)) {
        return NULL;
    }
    struct list *el = head->next;
    list_remove(el);
    return el;
}

/* Moves everything in `from` to the end of `to`. */
static inline void list_move_all(struct list *to, struct list *from)
{
    if (list_empty(from)) {
        return;
    }
    from->next->prev = to->prev;
    to->prev->next = from->next;
    from->prev->next = to;
    to->prev = from->prev;
    list_init(from);
}
#endif

#endif
