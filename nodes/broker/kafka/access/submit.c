#include "nodes/broker/kafka/access/submit.h"

#include <sys/param.h>

#include "nodes/broker/access/change.h"
#include "nodes/broker/kafka/slices.h"

struct submission {
    struct access_change change;
    struct kafka_request *request;
    struct kafka_access_plan plan;
    struct kafka_access_part part;
};

/* The text is copied into the request's arena. */
static struct kafka_access_outcome kafka_access_refusal(struct kafka_request *r,
                                                        enum kafka_error code, const char *text)
{
    return (struct kafka_access_outcome){(int16_t)code, kafka_arena_strdup(&r->arena, text)};
}

struct kafka_access_outcome kafka_access_admit(struct kafka_request *r,
                                               enum access_operation operation, size_t n_items,
                                               size_t n_max)
{
    struct kafka_access_outcome outcome = {0};
    if (!kafka_allows(r, operation, ACCESS_CLUSTER, "")) {
        outcome.code = KAFKA_CLUSTER_AUTHORIZATION_FAILED;
        outcome.text = kafka_arena_printf(&r->arena, "the user lacks the right %s on the cluster",
                                          access_operation_name(operation));
    } else if (n_items > n_max) {
        outcome.code = KAFKA_POLICY_VIOLATION;
        outcome.text = kafka_arena_printf(&r->arena, "a request has at most %zu items", n_max);
    }
    return outcome;
}

static enum kafka_error code_of(int status)
{
    switch (status) {
    case WEIR_EINVAL:
        return KAFKA_INVALID_REQUEST;
    case WEIR_ETOOBIG:
    case WEIR_EVERSION:
        return KAFKA_POLICY_VIOLATION;
    case WEIR_EBUSY:
    case WEIR_ETIMEOUT:
    case WEIR_ECLOSED:
        return KAFKA_REQUEST_TIMED_OUT;
    default:
        return KAFKA_UNKNOWN_SERVER_ERROR;
    }
}

static void submit_next(struct kafka_request *r);

static void finish_part(struct submission *s, const Weir__AccessChanged *reply)
{
    s->part.reply = reply;
    s->plan.finish(s->request, &s->part);
    kafka_yield(s->request, submit_next);
}

static void on_changed(struct access_change *change, const struct error *err,
                       const Weir__AccessChanged *reply)
{
    struct submission *s = change->data;
    if (reply == NULL) {
        s->part.outcome = kafka_access_refusal(s->request, code_of(err->code), err->text);
    }
    finish_part(s, reply);
}

static void submit_next(struct kafka_request *r)
{
    struct submission *s = r->data;
    struct kafka_access_part *part = &s->part;
    const Weir__AccessChange *m = &part->change;
    if (part->to == s->plan.n_items || r->arena.failed) {
        kafka_reply(r);
        return;
    }
    part->from = part->to;
    part->to = MIN(s->plan.n_items, part->from + s->plan.part_size);
    weir__access_change__init(&part->change);
    if (part->outcome.code == KAFKA_NONE) {
        s->plan.build(r, part);
    }
    if (m->n_users + m->n_removals + m->n_additions + m->n_groups == 0 || r->arena.failed) {
        finish_part(s, NULL);
        return;
    }
    s->change = (struct access_change){.data = s};
    int rv = access_change_start(r->broker, &s->change, &r->session->access, m, on_changed);
    if (rv != 0) {
        part->outcome = kafka_access_refusal(r, code_of(rv), error_name(rv));
        finish_part(s, NULL);
    }
}

void kafka_access_submit(struct kafka_request *r, struct kafka_access_plan plan)
{
    struct submission *s = kafka_arena_alloc(&r->arena, 1, sizeof(*s));
    if (s == NULL) {
        kafka_reply(r);
        return;
    }
    *s = (struct submission){
        .request = r, .plan = plan, .part = {.data = plan.data, .outcome = plan.refusal}};
    r->data = s;
    submit_next(r);
}
