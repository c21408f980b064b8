#include "nodes/broker/waiters.h"

#include "nodes/broker/broker_priv.h"

void replica_waiter_init(struct replica_waiter *waiter, replica_waiter_cb cb)
{
    list_init(&waiter->link);
    waiter->cb = cb;
}

void replica_wait(struct replica *r, struct replica_waiter *waiter)
{
    list_remove(&waiter->link);
    list_push_back(&r->fetches, &waiter->link);
}

void replica_wait_end(struct replica_waiter *waiter)
{
    list_remove(&waiter->link);
}

void replica_serve_now(struct replica *r)
{
    struct list todo;
    list_init(&todo);
    list_move_all(&todo, &r->fetches);
    for (struct list *el = list_pop(&todo); el != NULL; el = list_pop(&todo)) {
        struct replica_waiter *waiter = list_entry(el, struct replica_waiter, link);
        waiter->cb(waiter);
    }
}

static void on_turn_end(struct env_defer *defer)
{
    replica_serve_now(defer->data);
}

void replica_serve_soon(struct replica *r)
{
    if (!list_empty(&r->fetches)) {
        r->serve.data = r;
        env_defer(r->broker->env, &r->serve, on_turn_end);
    }
}
