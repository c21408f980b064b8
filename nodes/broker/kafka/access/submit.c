#include "nodes/broker/kafka/access/submit.h"

#include "nodes/broker/access/change.h"

struct submission {
    struct access_change change;
    struct kafka_request *request;
    kafka_access_finish finish;
};

struct kafka_access_outcome kafka_access_refusal(struct kafka_request *r, enum kafka_error code,
                                                 const char *text)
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

static void on_changed(struct access_change *change, const struct error *err,
                       const Weir__AccessChanged *reply)
{
    const struct submission *s = change->data;
    struct kafka_access_outcome outcome = {0};
    if (reply == NULL) {
        outcome = kafka_access_refusal(s->request, code_of(err->code), err->text);
    }
    s->finish(s->request, outcome, reply);
}

void kafka_access_submit(struct kafka_request *r, const Weir__AccessChange *change,
                         kafka_access_finish finish)
{
    struct submission *s = kafka_arena_alloc(&r->arena, 1, sizeof(*s));
    if (r->arena.failed) {
        kafka_reply(r);
        return;
    }
    if (change->n_users + change->n_removals + change->n_additions == 0) {
        finish(r, (struct kafka_access_outcome){0}, NULL);
        return;
    }
    *s = (struct submission){.change = {.data = s}, .request = r, .finish = finish};
    int rv = access_change_start(r->broker, &s->change, &r->session->access, change, on_changed);
    if (rv != 0) {
        finish(r, kafka_access_refusal(r, code_of(rv), error_name(rv)), NULL);
    }
}
