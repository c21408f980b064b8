/* For the fuzzers of folds: the event of each folded record is one JSON object in UTF-8, has no
 * member twice, and has the record's offset and key. */
#ifndef TESTS_FUZZ_EVENT_CHECK_H
#define TESTS_FUZZ_EVENT_CHECK_H

#include <assert.h>
#include <jansson.h>
#include <string.h>

#include "nodes/maintenance/events/json.h"

struct event_check {
    const struct event_source *source;
    struct views *views;
    struct view_listener listener;
};

static inline void event_check_json(const struct bytes *text, const char *key_name, const char *key,
                                    int64_t offset)
{
    assert(bytes_error(text) == 0);
    json_t *json = json_loadb((const char *)text->data, text->len, JSON_REJECT_DUPLICATES, NULL);
    assert(json_is_string(json_object_get(json, "type")));
    assert(json_integer_value(json_object_get(json, "offset")) == offset);
    assert(strcmp(json_string_value(json_object_get(json, key_name)), key) == 0);
    json_decref(json);
}

static inline void event_check_event(void *data, const struct view_event *event)
{
    const struct event_check *check = data;
    const struct event_input in = {event, check->views, check->views};
    struct bytes text;
    bytes_init(&text, EVENT_BYTES_MAX);
    const char *key = event_json(&text, check->source, &in);
    if (key != NULL) {
        event_check_json(&text, check->source->key, key, event->offset);
    }
    bytes_close(&text);
}

/* No effect for a topic without events. */
static inline void event_check_start(struct event_check *check, struct views *views,
                                     enum view_topic topic)
{
    for (unsigned i = 0; i < EVENT_SOURCES; i++) {
        if (event_sources[i]->view == topic) {
            *check = (struct event_check){.source = event_sources[i],
                                          .views = views,
                                          .listener = {.data = check, .event = event_check_event}};
            views_listen(views, topic, &check->listener);
        }
    }
}

#endif
