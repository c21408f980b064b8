#include "nodes/runtime/json/problems.h"

#include <string.h>

#include "base/text/utf8.h"
#include "net/json/grow.h"
#include "proto/homes.pb-c.h"

static json_t *append(json_t *array, const char *kind, const char *subject, const char *text,
                      bool is_failure)
{
    struct problem shown; /* the texts may quote file names */
    utf8_printable(shown.subject, sizeof(shown.subject), subject, strlen(subject));
    utf8_printable(shown.text, sizeof(shown.text), text, strlen(text));
    return json_with_element(array,
                             json_pack("{s:s, s:s, s:s, s:b}", "kind", kind, "subject",
                                       shown.subject, "text", shown.text, "failure", is_failure));
}

json_t *problems_json(const struct problems *list)
{
    json_t *array = json_array();
    for (const struct problem *p = list->at; p < list->at + list->n; p++) {
        array = append(array, problem_kind_name(p->kind), p->subject, p->text, p->is_failure);
    }
    return array;
}

json_t *problems_json_merge(json_t *by_node, const struct frame *reply)
{
    Weir__HomesReply *m = weir__homes_reply__unpack(NULL, reply->attachment_len, reply->attachment);
    for (size_t i = 0; m != NULL && i < m->n_problems; i++) {
        const Weir__NodeProblems *report = m->problems[i];
        json_t *array = json_array();
        for (size_t k = 0; k < report->n_problems; k++) {
            const Weir__NodeProblem *p = report->problems[k];
            array = append(array, p->kind, p->subject, p->text, p->is_failure != 0);
        }
        by_node = json_with_field(by_node, report->node, array);
    }
    weir__homes_reply__free_unpacked(m, NULL);
    return by_node;
}

static const char *field(const json_t *problem, const char *name)
{
    const char *text = json_string_value(json_object_get(problem, name));
    return text != NULL ? text : "";
}

static bool sorts_before(const json_t *row, const json_t *other)
{
    static const char *const names[] = {"node", "kind", "subject"};
    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
        int order = strcmp(field(row, names[i]), field(other, names[i]));
        if (order != 0) {
            return order < 0;
        }
    }
    return false;
}

static json_t *insert_sorted(json_t *rows, json_t *row)
{
    size_t low = 0;
    size_t high = json_array_size(rows);
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (sorts_before(row, json_array_get(rows, middle))) {
            high = middle;
        } else {
            low = middle + 1;
        }
    }
    rows = json_unless_failed(rows, json_array_insert_new(rows, low, row));
    return rows;
}

json_t *problems_json_rows(json_t *by_node)
{
    json_t *rows = by_node != NULL ? json_array() : NULL;
    const char *node = NULL;
    json_t *problems = NULL;
    json_object_foreach(by_node, node, problems)
    {
        for (size_t i = 0; i < json_array_size(problems); i++) {
            json_t *row = json_pack("{s:s}", "node", node);
            row = json_with_fields(row, json_incref(json_array_get(problems, i)));
            rows = insert_sorted(rows, row);
        }
    }
    return rows;
}

const char *problems_json_first_fault(const json_t *problems)
{
    for (size_t i = 0; i < json_array_size(problems); i++) {
        const json_t *problem = json_array_get(problems, i);
        const char *kind = field(problem, "kind");
        if (strcmp(kind, problem_kind_name(PROBLEM_RECOVERY)) != 0 &&
            strcmp(kind, problem_kind_name(PROBLEM_PROXY)) != 0 &&
            strcmp(kind, problem_kind_name(PROBLEM_SPEECH)) != 0 &&
            strcmp(kind, problem_kind_name(PROBLEM_COPIES)) != 0) {
            return field(problem, "text");
        }
    }
    return NULL;
}
