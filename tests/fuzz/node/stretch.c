/* Sets each value of a step to an extreme, one at a time. Random edits find these rarely. */
#include <string.h>

#include "dice.h"
#include "mutate.h"
#include "speak/protocol.h"
#include "words.h"

#define VARIANTS_MAX  32
#define USUAL_HEADERS 6

struct stretch {
    json_t *step, *variants;
    json_t *text, *number, *times; /* the extremes */
    size_t n_offered;
};

/* Keeps a fair sample of the step's states. */
static void offer(struct stretch *s)
{
    size_t at = dice(++s->n_offered);
    if (at < VARIANTS_MAX) {
        (void)json_array_insert_new(s->variants, at, json_deep_copy(s->step));
        (void)json_array_remove(s->variants, VARIANTS_MAX);
    }
}

/* Frees the value. */
static void offer_with(struct stretch *s, json_t *object, const char *name, json_t *value)
{
    json_t *old = json_incref(json_object_get(object, name));
    (void)json_object_set_new(object, name, value);
    offer(s);
    if (old != NULL) {
        (void)json_object_set_new(object, name, old);
    } else {
        (void)json_object_del(object, name);
    }
}

static json_t *extreme_of(const struct stretch *s, json_t *value)
{
    const char *text = json_string_value(value);
    if (json_is_integer(value)) {
        return json_incref(s->number);
    }
    if (json_is_array(value)) {
        json_t *first = json_array_get(value, 0);
        return one_in(2) ? json_pack("[O, O*]", s->times, first)
                         : json_pack("[o]", extreme_of(s, first));
    }
    /* Many values are checked by their beginning. */
    return json_sprintf("%s%s", text != NULL && one_in(2) ? text : "", json_string_value(s->text));
}

static void stretch_members(struct stretch *s, json_t *value)
{
    const char *name = NULL;
    json_t *member = NULL;
    json_object_foreach(value, name, member)
    {
        if (!json_is_object(member) && !json_is_boolean(member)) {
            offer_with(s, value, name, extreme_of(s, member));
        }
        stretch_members(s, member);
    }
    for (size_t i = 0; i < json_array_size(value); i++) {
        stretch_members(s, json_array_get(value, i));
    }
}

static void stretch_absent(struct stretch *s, const char *place, const char *name)
{
    if (json_object_get(s->step, place) == NULL) {
        (void)json_object_set_new(s->step, place, json_object());
    }
    json_t *object = json_object_get(s->step, place);
    if (json_is_object(object) && json_object_get(object, name) == NULL) {
        json_t *usual = words_know(name) ? words_for(name) : NULL;
        offer_with(s, object, name, extreme_of(s, usual));
        json_decref(usual);
    }
    if (json_is_object(object) && json_object_size(object) == 0) {
        (void)json_object_del(s->step, place);
    }
}

static void stretch_place(struct stretch *s, const char *place)
{
    json_t *names = words_looked_for(s->step, place), *unused = NULL;
    const char *name = NULL;
    stretch_members(s, json_object_get(s->step, place));
    json_object_foreach(names, name, unused)
    {
        stretch_absent(s, place, name);
    }
}

/* The parts of a path, and the words of a line. */
static void stretch_subject(struct stretch *s)
{
    json_t *subject = json_incref(step_subject(s->step));
    const char *line = json_is_string(subject) ? json_string_value(subject) : "";
    for (const char *at = strchr(line, ' '); at != NULL && *at != '\0';) {
        at += 1 + strcspn(at + 1, " /.;");
        offer_with(
            s, s->step, protocol_of(s->step)->name,
            json_sprintf("%.*s%s%s", (int)(at - line), line, json_string_value(s->text), at));
    }
    json_decref(subject);
}

json_t *mutate_stretch(json_t *step)
{
    /* Just below usual limits, a text passes the most checks and fills the most buffers. */
    static const int lengths[] = {60,   125,  250,   490,   1000,  2000, 3900,
                                  7900, 7900, 15500, 15500, 15500, 32000};
    static const int counts[] = {10, 100, 100, 1000, 1000, 9000};
    const struct protocol *protocol = protocol_of(step);
    json_t *unit = one_in(3) ? words_for("UNIT") : json_string("a");
    struct stretch s = {
        .step = step,
        .variants = json_array(),
        .text = json_sprintf("${%d*%s}", ANY_OF(lengths) / (int)json_string_length(unit),
                             json_string_value(unit)),
        .number = json_integer(any_edge()),
        .times = json_pack("{s:i}", "$times", ANY_OF(counts)),
    };
    stretch_subject(&s);
    stretch_place(&s, "body");
    stretch_place(&s, "records");
    stretch_place(&s, "query");
    stretch_place(&s, "headers");
    for (int i = 0;
         i < USUAL_HEADERS && (protocol == &protocol_http || protocol == &protocol_http2); i++) {
        json_t *name = words_for("HEADER");
        stretch_absent(&s, "headers", json_string_value(name));
        json_decref(name);
    }
    json_decref(unit);
    json_decref(s.text);
    json_decref(s.number);
    json_decref(s.times);
    return s.variants;
}
