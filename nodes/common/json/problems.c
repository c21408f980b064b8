#include "nodes/common/json/problems.h"

#include "proto/homes.pb-c.h"

static void append(json_t *array, const char *kind, const char *subject, const char *text,
                   bool is_failure)
{
    (void)json_array_append_new(array, json_pack("{s:s, s:s, s:s, s:b}", "kind", kind, "subject",
                                                 subject, "text", text, "failure", is_failure));
}

json_t *problems_json(const struct problems *list)
{
    json_t *array = json_array();
    for (const struct problem *p = list->at; p < list->at + list->n; p++) {
        append(array, problem_kind_name(p->kind), p->subject, p->text, p->is_failure);
    }
    return array;
}

void problems_json_merge(json_t *by_node, const struct frame *reply)
{
    Weir__HomesReply *m = weir__homes_reply__unpack(NULL, reply->attachment_len, reply->attachment);
    for (size_t i = 0; m != NULL && i < m->n_problems; i++) {
        const Weir__NodeProblems *report = m->problems[i];
        json_t *array = json_array();
        for (size_t k = 0; k < report->n_problems; k++) {
            const Weir__NodeProblem *p = report->problems[k];
            append(array, p->kind, p->subject, p->text, p->is_failure != 0);
        }
        (void)json_object_set_new(by_node, report->node, array);
    }
    weir__homes_reply__free_unpacked(m, NULL);
}
