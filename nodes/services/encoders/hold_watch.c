#include "nodes/services/encoders/hold_watch.h"

#include <stdio.h>
#include <stdlib.h>

#include "nodes/site/hold.h"

#define FIRST_CHECK_US (HOLD_MS_MIN * 1000) /* the hold is stored after its broadcast's end */
#define CHECK_US       5000000

struct held_channel {
    struct map_link link;
    struct hold_watch *watch;
    struct env_timer timer;
    char name[NAME_LEN_MAX + 1];
};

static void held_free(struct held_channel *held)
{
    map_remove(&held->watch->channels, &held->link);
    env_timer_close(&held->timer);
    free(held);
}

static void on_check(struct env_timer *timer)
{
    struct held_channel *held = timer->data;
    if (hold_expire(held->watch->node, held->name, held->watch->available_since_ms)) {
        held_free(held);
    } else {
        env_timer_start(timer, CHECK_US, on_check);
    }
}

void hold_watch_add(struct hold_watch *watch, const char *channel)
{
    struct held_channel *held = MAP_GET(&watch->channels, channel, struct held_channel, name);
    if (held != NULL) {
        return;
    }
    held = calloc(1, sizeof(*held));
    if (held == NULL || env_timer_init(watch->node->env, &held->timer) != 0) {
        free(held);
        return;
    }
    held->watch = watch;
    held->timer.data = held;
    (void)snprintf(held->name, sizeof(held->name), "%s", channel);
    map_add(&watch->channels, &held->link, map_hash_text(channel));
    env_timer_start(&held->timer, FIRST_CHECK_US, on_check);
}

void hold_watch_close(struct hold_watch *watch)
{
    MAP_FOREACH(it, &watch->channels)
    {
        held_free(container_of(it, struct held_channel, link));
    }
}
