/* The events that webhooks get (docs/reference/webhooks.md). Loop thread. */
#ifndef NODES_API_WEBHOOKS_EVENT_H
#define NODES_API_WEBHOOKS_EVENT_H

#include <jansson.h>

#include "nodes/runtime/role.h"
#include "nodes/site/schedule/zones.h"
#include "views/views.h"

/* Stored: never renumber. */
enum webhook_type {
    WEBHOOK_STREAM_START,
    WEBHOOK_STREAM_END,
    WEBHOOK_FOLLOW,
    WEBHOOK_SUBSCRIPTION,
    WEBHOOK_TIP,
    WEBHOOK_CLIP,
    WEBHOOK_REPORT, /* only for the site's webhooks */
    WEBHOOK_TEST,   /* only on request */
    WEBHOOK_TYPES
};
extern const char *const webhook_type_names[WEBHOOK_TYPES];
/* WEBHOOK_TYPES: there is none of this name. */
enum webhook_type webhook_type_of(const char *name);

/* Hexadecimal digits: 11 of the time, 4 of the source, 8 of its number there. So ids sort by time,
 * and every node gives an event the same one. */
#define WEBHOOK_EVENT_ID_SIZE 24
int64_t webhook_event_time_ms(const char *id);

struct webhook_event {
    char id[WEBHOOK_EVENT_ID_SIZE];
    enum webhook_type type; /* WEBHOOK_TYPES: it is not for webhooks */
    int64_t time_ms;
    char channel[NAME_LEN_MAX + 1];
    /* Its place: an entry of the ledger, or a number in an outbox (views/outbox.h). */
    enum view_topic topic;
    uint32_t partition;
    int64_t number;
};

/* The first one at or above `number`. WEIR_ENOTFOUND: there is none. */
int webhook_event_from(struct views *views, enum view_topic topic, uint32_t partition,
                       int64_t number, struct webhook_event *ret_event);
/* False if this record can't have caused an event. Else its channel and its type are set. */
bool webhook_event_of_record(const struct view_event *record, struct webhook_event *ret_event);
/* An event that has no place, because a request makes it. */
void webhook_event_now(struct env *env, enum webhook_type type, const char *channel,
                       struct webhook_event *ret_event);

/* The JSON of an event that has a place. *ret_json is NULL if nobody may be told of it. */
int webhook_event_describe(const struct node *node, struct zones *zones,
                           const struct webhook_event *event, json_t **ret_json);
/* For that JSON. False: lists did not show the event's channel or broadcast. */
bool webhook_event_is_listed(const json_t *json);
/* The JSON around `data`, which it owns. `path` is that of the event's page, without the first
 * slash. NULL: out of memory. */
json_t *webhook_event_json(const struct node *node, const struct webhook_event *event,
                           const char *path, json_t *data);
/* Removes the names and the texts of users who are suspended or deleted by now. */
void webhook_event_redact(struct views *views, const char *id, json_t *json);

#endif
