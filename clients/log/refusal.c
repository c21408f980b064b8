#include "clients/log/refusal.h"

#include "base/logging.h"
#include "clients/log/client_priv.h"

/* Another cluster, a wrong secret or password, another version, or a failure of TLS. */
static bool is_refusing(const struct client_broker *b)
{
    int code = b->trouble_code;
    return !b->retired && (code == WEIR_ECONFIG || code == WEIR_EAUTH || code == WEIR_EVERSION ||
                           code == WEIR_EPROTO);
}

/* One of them; NULL: they are no majority. */
static const struct client_broker *refusing_majority(struct weir_client *c)
{
    const struct client_broker *found = NULL;
    unsigned n = 0;
    for (unsigned i = 0; i < c->n_nodes; i++) {
        const struct client_broker *b = client_broker_of(c, c->nodes[i].id, 0);
        if (b != NULL && is_refusing(b)) {
            found = b;
            n++;
        }
    }
    return n > c->n_nodes / 2 ? found : NULL;
}

/* An outdated seed, or one bad certificate, must not make a later outage of the others fatal. */
static void mark_strays(struct weir_client *c)
{
    unsigned n_ready = 0;
    for (unsigned i = 0; i < c->n_nodes; i++) {
        const struct client_broker *b = client_broker_of(c, c->nodes[i].id, 0);
        n_ready += b != NULL && b->ready;
    }
    if (n_ready <= c->n_nodes / 2) {
        return;
    }
    for (unsigned i = 0; i < c->n_brokers; i++) {
        c->brokers[i]->is_stray |= is_refusing(c->brokers[i]);
    }
}

/* A restored cluster begins with one node, so one refusal counts while no broker is connected. But
 * a node without a quorum may not know a password that has worked. */
static const struct client_broker *decisive_broker(struct weir_client *c)
{
    const struct client_broker *of_majority = refusing_majority(c);
    if (of_majority != NULL || client_is_connected(c)) {
        return of_majority;
    }
    for (unsigned i = 0; i < c->n_brokers; i++) {
        const struct client_broker *b = c->brokers[i];
        bool may_be_behind = b->trouble_code == WEIR_EAUTH && c->user != NULL && c->informed;
        if (is_refusing(b) && !b->is_stray && !may_be_behind) {
            return b;
        }
    }
    return NULL;
}

void client_refusal_update(struct weir_client *client)
{
    struct client_refusal *r = &client->refusal;
    mark_strays(client);
    const struct client_broker *b = r->is_ignored ? NULL : decisive_broker(client);
    if (b == NULL) {
        r->due_ns = 0;
        r->why.code = 0;
        return;
    }
    uint64_t now_ns = env_now_ns(client->env);
    if (r->due_ns == 0) {
        r->due_ns = now_ns + CLIENT_REFUSAL_NS;
    }
    if (now_ns >= r->due_ns && r->why.code == 0) {
        (void)error_set(&r->why, b->trouble_code, "%s", b->trouble);
        log_error("client_refused", "client=%s reason=" LOG_Q, client->name, b->trouble);
    }
}

const struct error *client_refusal(const struct weir_client *client)
{
    return client->refusal.why.code != 0 ? &client->refusal.why : NULL;
}

void client_ignore_refusals(struct weir_client *client)
{
    client->refusal = (struct client_refusal){.is_ignored = true};
}
