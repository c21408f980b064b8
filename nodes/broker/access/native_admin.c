/* The requests of `weir access`. */
#include <stdlib.h>

#include "nodes/broker/access/change.h"
#include "nodes/broker/access/native.h"
#include "nodes/broker/broker_priv.h"

#define RULES_PER_REPLY 1536 /* they and all users fit into MESSAGE_HEAD_MAX */

/* --- Changes --- */

struct waiting {
    struct access_change change;
    struct conn *conn;
    uint64_t correlation;
};

static void on_changed(struct access_change *change, const struct error *err,
                       const Weir__AccessChanged *reply)
{
    struct waiting *w = change->data;
    struct conn *c = w->conn;
    c->n_reads--;
    if (reply != NULL) {
        Weir__AccessChanged m = *reply;
        m.meta_offset = c->broker->cluster_view.cluster.next;
        broker_conn_reply(c, BROKER_ACCESS_CHANGED, w->correlation, &m.base);
    } else {
        broker_conn_reply_error(c, w->correlation, err->code, err->text, NULL);
    }
    free(w);
    broker_conn_settle(c);
}

int broker_handle_access_change(struct conn *c, const struct frame *frame,
                                const ProtobufCMessage *head, struct error *err)
{
    struct waiting *w = malloc(sizeof(*w));
    if (w == NULL) {
        return error_set(err, WEIR_ENOMEM, "out of memory");
    }
    *w = (struct waiting){.change = {.data = w}, .conn = c, .correlation = frame->correlation};
    int rv = c->n_reads >= BROKER_READS_MAX
                 ? WEIR_EBUSY
                 : access_change_start(c->broker, &w->change, &c->session,
                                       (const Weir__AccessChange *)head, on_changed);
    if (rv != 0) {
        free(w);
        broker_conn_reply_error(c, frame->correlation, rv, error_name(rv), NULL);
    } else {
        c->n_reads++;
    }
    return 0;
}

/* --- Lists --- */

struct description {
    Weir__AccessDescription m;
    struct access_user_message users[ACCESS_USERS_MAX];
    Weir__AccessUser *user_list[ACCESS_USERS_MAX];
    Weir__AccessRule rules[RULES_PER_REPLY], *rule_list[RULES_PER_REPLY];
};

static void add_users(struct description *d, const struct access_table *t)
{
    for (uint32_t slot = 0; slot < t->n_user_slots; slot++) {
        if (t->users[slot].name[0] != '\0') {
            access_user_to_public_message(&t->users[slot], &d->users[slot]);
            d->user_list[d->m.n_users++] = &d->users[slot].user;
        }
    }
}

static void add_rules(struct description *d, const struct access_table *t, uint32_t slot)
{
    for (; slot < t->n_rule_slots && d->m.n_rules < RULES_PER_REPLY; slot++) {
        if (t->rules[slot].user[0] != '\0') {
            Weir__AccessRule *rule = &d->rules[d->m.n_rules];
            access_rule_to_message(&t->rules[slot], rule);
            d->rule_list[d->m.n_rules++] = rule;
        }
    }
    d->m.next_slot = slot < t->n_rule_slots ? slot : 0;
}

int broker_handle_access_describe(struct conn *c, const struct frame *frame,
                                  const ProtobufCMessage *head, struct error *err)
{
    const Weir__AccessDescribe *m = (const Weir__AccessDescribe *)head;
    const struct cluster *cluster = &c->broker->cluster_view.cluster;
    if (cluster->next < m->meta_offset) {
        broker_conn_reply_error(c, frame->correlation, WEIR_EBUSY,
                                "this node does not have the change yet", NULL);
        return 0;
    }
    struct description *d = malloc(sizeof(*d));
    if (d == NULL) {
        return error_set(err, WEIR_ENOMEM, "out of memory");
    }
    weir__access_description__init(&d->m);
    d->m.users = d->user_list;
    d->m.rules = d->rule_list;
    if (cluster->access != NULL && m->meta_offset == 0) {
        if (m->first_slot == 0) {
            add_users(d, cluster->access);
        }
        add_rules(d, cluster->access, m->first_slot);
    }
    broker_conn_reply(c, BROKER_ACCESS, frame->correlation, &d->m.base);
    free(d);
    return 0;
}
