#include "speak/protocol.h"

#include <string.h>

#include "dice.h"
#include "world/world.h"

#define WAIT_MS_MAX 12000

static json_t *wait_a_while(json_t *step)
{
    (void)world_run(get_up_to(step, "wait", 0, WAIT_MS_MAX), NULL, NULL);
    return NULL;
}

static json_t *hang_up(json_t *step)
{
    (void)step;
    clients_hang_up();
    return NULL;
}

static json_t *set_variables(json_t *step)
{
    (void)json_object_update_missing(variables(), step_subject(step));
    return NULL;
}

static const struct protocol waiting = {.name = "wait", .act = wait_a_while};
static const struct protocol hanging_up = {.name = "hang_up", .act = hang_up};
static const struct protocol setting = {.name = "define", .act = set_variables};

static const struct protocol *const protocols[] = {
    &protocol_http,     &protocol_http2, &protocol_chat,    &protocol_irc,
    &protocol_instant,  &protocol_kafka, &protocol_log,     &protocol_control,
    &protocol_commands, &protocol_feed,  &protocol_encoder, &protocol_outside,
    &protocol_parent,   &waiting,        &hanging_up,       &setting,
};

const struct protocol *protocol_of(json_t *step)
{
    const char *name = json_object_iter_key(json_object_iter(step));
    for (size_t i = 0; name != NULL && i < COUNT(protocols); i++) {
        if (strcmp(protocols[i]->name, name) == 0) {
            return protocols[i];
        }
    }
    return NULL;
}

json_t *step_subject(json_t *step)
{
    return json_object_iter_value(json_object_iter(step));
}

json_t *protocols_invent(void)
{
    const struct protocol *protocol = NULL;
    do {
        protocol = ANY_OF(protocols);
    } while (dice(10) >= protocol->weight);
    return protocol->invent();
}

void protocols_begin(void)
{
    for (size_t i = 0; i < COUNT(protocols); i++) {
        if (protocols[i]->site_begins != NULL) {
            protocols[i]->site_begins();
        }
    }
}

void protocols_end(void)
{
    clients_hang_up();
    for (size_t i = 0; i < COUNT(protocols); i++) {
        if (protocols[i]->site_ends != NULL) {
            protocols[i]->site_ends();
        }
    }
}
