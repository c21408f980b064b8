#include "nodes/runtime/task_overview.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/text/strbuf.h"
#include "nodes/runtime/json/build.h"
#include "nodes/runtime/task_listing.h"

#define KEY_SIZE 160

static json_int_t number_of(const json_t *object, const char *name)
{
    return json_integer_value(json_object_get(object, name));
}

static const char *text_of(const json_t *object, const char *name)
{
    const char *text = json_string_value(json_object_get(object, name));
    return text != NULL ? text : "";
}

static bool set_number(json_t *object, const char *name, json_int_t number)
{
    return json_object_set_new(object, name, json_integer(number)) == 0;
}

/* Adds an empty one if it is absent. NULL: out of memory. */
static json_t *object_in(json_t *parent, const char *name)
{
    if (json_object_get(parent, name) == NULL &&
        json_object_set_new(parent, name, json_object()) != 0) {
        return NULL;
    }
    return json_object_get(parent, name);
}

struct task_overview task_overview_begin(size_t limit)
{
    return (struct task_overview){
        .limit = limit, .tasks = json_array(), .counts = json_object(), .nodes = json_array()};
}

/* --- Tasks --- */

/* A restart resets the ages at one node, so the greatest age counts. */
static bool add_rows(json_t *by_key, const json_t *rows)
{
    for (size_t i = 0; i < json_array_size(rows); i++) {
        json_t *row = json_array_get(rows, i);
        char key[KEY_SIZE];
        if (!str_format(key, sizeof(key), "%s %s %s", text_of(row, "kind"), text_of(row, "channel"),
                        text_of(row, "id"))) {
            continue;
        }
        json_t *other = json_object_get(by_key, key);
        const json_int_t age_ms = MAX(number_of(row, "age_ms"), number_of(other, "age_ms"));
        json_t *chosen = other != NULL && task_listing_compare(other, row) <= 0 ? other : row;
        if (!set_number(chosen, "age_ms", age_ms) || json_object_set(by_key, key, chosen) != 0) {
            return false;
        }
    }
    return true;
}

static int compare_rows(const void *a, const void *b)
{
    return task_listing_compare(*(json_t *const *)a, *(json_t *const *)b);
}

/* NULL: out of memory. */
static json_t *first_rows(json_t *by_key, size_t limit)
{
    json_t **rows = (json_t **)calloc(json_object_size(by_key) + 1, sizeof(json_t *));
    if (rows == NULL) {
        return NULL;
    }
    size_t n = 0;
    for (void *it = json_object_iter(by_key); it != NULL; it = json_object_iter_next(by_key, it)) {
        rows[n++] = json_object_iter_value(it);
    }
    qsort((void *)rows, n, sizeof(json_t *), compare_rows);
    json_t *list = json_array();
    for (size_t i = 0; i < MIN(n, limit); i++) {
        list = json_with_element(list, json_incref(rows[i]));
    }
    free((void *)rows);
    return list;
}

static bool add_tasks(struct task_overview *o, const json_t *rows)
{
    json_t *by_key = json_object();
    const bool is_added = add_rows(by_key, o->tasks) && add_rows(by_key, rows);
    json_decref(o->tasks);
    o->tasks = is_added ? first_rows(by_key, o->limit) : NULL;
    json_decref(by_key);
    return o->tasks != NULL;
}

/* --- Counts --- */

static bool add_counts(struct task_overview *o, const json_t *counts)
{
    for (size_t i = 0; i < json_array_size(counts); i++) {
        const json_t *count = json_array_get(counts, i);
        char partition[KEY_SIZE];
        (void)snprintf(partition, sizeof(partition), "%lld", number_of(count, "partition"));
        json_t *sum = object_in(object_in(o->counts, text_of(count, "kind")), partition);
        const json_int_t all = MAX(number_of(sum, "all"), number_of(count, "all"));
        const json_int_t failing = MAX(number_of(sum, "failing"), number_of(count, "failing"));
        const json_int_t running = number_of(sum, "running") + number_of(count, "running");
        if (!set_number(sum, "all", MAX(all, running)) || !set_number(sum, "failing", failing) ||
            !set_number(sum, "running", running)) {
            return false;
        }
    }
    return true;
}

static json_int_t sum_of(json_t *partitions, const char *name)
{
    json_int_t sum = 0;
    for (void *it = json_object_iter(partitions); it != NULL;
         it = json_object_iter_next(partitions, it)) {
        sum += number_of(json_object_iter_value(it), name);
    }
    return sum;
}

/* --- The whole --- */

void task_overview_add(struct task_overview *o, const char *node, const json_t *listing)
{
    json_t *routines = json_object_get(listing, "routines");
    json_t *requests = json_object_get(listing, "requests");
    if (!json_is_array(routines) || !json_is_object(requests)) {
        task_overview_add_problem(o, node, "its reply could not be read");
        return;
    }
    o->has_failed = o->has_failed || !add_tasks(o, json_object_get(listing, "tasks")) ||
                    !add_counts(o, json_object_get(listing, "counts"));
    o->nodes = json_with_element(
        o->nodes, JSON_OBJECT(JSON_TEXT("name", node), JSON_NONE("problem"),
                              JSON_SHARE("routines", routines), JSON_SHARE("requests", requests)));
}

void task_overview_add_problem(struct task_overview *o, const char *node, const char *problem)
{
    o->is_incomplete = true;
    o->nodes = json_with_element(o->nodes,
                                 JSON_OBJECT(JSON_TEXT("name", node), JSON_TEXT("problem", problem),
                                             JSON_TAKE("routines", json_array()),
                                             JSON_TAKE("requests", json_object())));
}

/* Nodes reply in any order. */
static json_t *nodes_by_name(const json_t *nodes)
{
    json_t *sorted = nodes != NULL ? json_array() : NULL;
    for (size_t i = 0; sorted != NULL && i < json_array_size(nodes); i++) {
        json_t *node = json_array_get(nodes, i);
        size_t at = i;
        while (at > 0 && strverscmp(text_of(json_array_get(sorted, at - 1), "name"),
                                    text_of(node, "name")) > 0) {
            at--;
        }
        if (json_array_insert(sorted, at, node) != 0) {
            json_decref(sorted);
            return NULL;
        }
    }
    return sorted;
}

json_t *task_overview_finish(struct task_overview *o)
{
    json_t *totals = o->has_failed ? NULL : json_array();
    json_int_t n_tasks = 0;
    for (unsigned kind = 0; kind < TASK_KINDS; kind++) {
        json_t *partitions = json_object_get(o->counts, task_kind_names[kind]);
        if (partitions == NULL) {
            continue;
        }
        const json_int_t all = sum_of(partitions, "all"), running = sum_of(partitions, "running");
        n_tasks += all;
        totals = json_with_element(
            totals, JSON_OBJECT(JSON_TEXT("kind", task_kind_names[kind]),
                                JSON_INT("running", running), JSON_INT("queued", all - running),
                                JSON_INT("failing", sum_of(partitions, "failing"))));
    }
    const bool has_more = n_tasks > (json_int_t)json_array_size(o->tasks);
    json_t *result = JSON_OBJECT(
        JSON_TAKE("tasks", o->tasks), JSON_FLAG("more", has_more), JSON_TAKE("totals", totals),
        JSON_TAKE("nodes", nodes_by_name(o->nodes)), JSON_FLAG("incomplete", o->is_incomplete));
    json_decref(o->counts);
    json_decref(o->nodes);
    *o = (struct task_overview){0};
    return result;
}
