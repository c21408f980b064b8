#include <assert.h>
#include <string.h>
#include <sys/param.h>

#include "base/logging.h"
#include "base/text/strbuf.h"
#include "config/instance.h"
#include "nodes/homes/priv.h"
#include "nodes/homes/wire.h"

#define TICK_US         500000
#define SOON_US         20000
#define NS_PER_MS       UINT64_C(1000000)
#define SLACK_NS        (100 * NS_PER_MS) /* so that a report shares a tick */
#define TIMEOUT_NS      (5000 * NS_PER_MS)
#define REFUSED_MS      2000
#define OLDER_REPORT_MS 30000 /* to a controller that knows no homes */
/* After this node has started or left a partition, until its media counts as kept or gone. */
#define RECOUNT_NS       (2000 * NS_PER_MS)
#define REPORT_BYTES_MAX (64U << 10)

/* --- Replies --- */

/* A founder, or a member that has not stored a table because its last version had none. It serves
 * all channels until the controller says otherwise. */
static bool presumes_undivided(const struct homes *h)
{
    return !h->self.front.node.no_log && (h->config->cluster_join == 0 || homes_has_views(h));
}

static void take_undivided(struct homes *h)
{
    if (!h->is_known) {
        h->is_known = true;
        h->is_unsaved = true;
        homes_changed(h);
    }
}

static void take_changes(struct homes *h, const Weir__HomesChanges *m)
{
    bool is_same_cluster = m->cluster_id == h->cluster_id;
    if (m->version == 0 && h->table->version == 0) {
        take_undivided(h);
        return;
    }
    if (is_same_cluster && m->version <= h->table->version) {
        return; /* no news, or a former controller */
    }
    if (m->is_whole) {
        memset(h->ready_epochs, 0, sizeof(h->ready_epochs));
        h->down_checksum = 0;
    }
    const uint32_t n_before = h->table->n_partitions;
    int rc = home_changes_apply(h->table, m);
    homes_inherit_usage(h, n_before);
    if (rc != 0) {
        log_error("homes_not_applied", "reason=\"%s\"", error_name(rc));
    }
    h->cluster_id = m->cluster_id;
    h->is_known = rc == 0;
    h->is_unsaved = rc == 0;
    homes_changed(h);
    homes_report_soon(h);
}

static void take_down(struct homes *h, const Weir__HomesReply *m)
{
    for (uint32_t slot = 0; slot < h->table->n_slots; slot++) {
        if (h->table->fronts[slot] != NULL) {
            h->table->fronts[slot]->front.is_live = true;
        }
    }
    for (size_t i = 0; i < m->n_down; i++) {
        struct home_front *front = home_table_front(h->table, m->down[i]);
        if (front != NULL) {
            front->front.is_live = false;
        }
    }
    h->down_checksum = home_down_checksum(m->down, m->n_down);
    homes_changed(h);
}

static void report_after(struct homes *h, uint32_t pause_ms)
{
    if (h->due_ns != 0) { /* else something has changed since the request */
        h->due_ns = h->asked_ns + pause_ms * NS_PER_MS;
    }
}

static void take_reply(struct homes *h, const struct frame *reply)
{
    Weir__HomesReply *m = weir__homes_reply__unpack(NULL, reply->attachment_len, reply->attachment);
    if (m == NULL) {
        return;
    }
    report_after(h, m->report_ms);
    h->upgrade = upgrade_from_message(m->upgrade);
    h->may_return = h->may_return && m->is_pending;
    if (m->undivided[0] != '\0' && !h->has_logged_outside) {
        h->has_logged_outside = true;
        log_warn("front_outside", "reason=\"%s, so this node needs `weir cluster add`\"",
                 m->undivided);
    }
    if (m->changes != NULL && !m->is_pending) {
        take_changes(h, m->changes);
    }
    if (m->has_down && !m->is_pending) {
        take_down(h, m);
    }
    weir__homes_reply__free_unpacked(m, NULL);
}

static void take_refusal(struct homes *h, const Weir__BrokerError *refusal)
{
    report_after(h, REFUSED_MS);
    if (strncmp(h->refusal, refusal->text, sizeof(h->refusal) - 1) != 0) {
        (void)str_shorten(h->refusal, sizeof(h->refusal), "%s", refusal->text);
        log_error("front_refused", "node=%s reason=\"%s\"", h->self.front.node.name, h->refusal);
    }
}

static void on_reply(struct broker_request *request, int status, const struct frame *reply,
                     const ProtobufCMessage *head)
{
    struct homes *h = request->data;
    if (status == 0) {
        h->refusal[0] = '\0';
    }
    if (status == 0 && reply->attachment_len > 0) {
        take_reply(h, reply);
    } else if (status == 0) {
        report_after(h, OLDER_REPORT_MS);
        h->upgrade = upgrade_from_message(NULL);
        take_undivided(h);
    } else if (head != NULL && status != WEIR_ENOTLEADER && status != WEIR_EBUSY) {
        take_refusal(h, (const Weir__BrokerError *)head);
    }
    homes_save(h, env_now_ns(h->env));
}

/* --- Reports --- */

/* Appends to a packed HomesRequest. */
static void put_readiness(const struct homes *h, struct bytes *out)
{
    for (uint32_t i = 0; i < home_table_size(h->table); i++) {
        const struct home_partition *partition = &h->table->partitions[i];
        if (home_partition_place(partition, h->self.front.node.id) == NULL ||
            !home_partition_moves(partition)) {
            continue;
        }
        uint32_t duties = 0;
        for (unsigned duty = 0; duty < HOME_DUTIES; duty++) {
            duties |= (uint32_t)(h->ready_epochs[i][duty] == partition->epoch) << duty;
        }
        home_ready_put(partition, duties, out);
    }
}

static void send_report(struct homes *h, const struct client_controller *to, uint64_t now_ns)
{
    Weir__ClusterDescribe head = WEIR__CLUSTER_DESCRIBE__INIT;
    Weir__HomesRequest m = WEIR__HOMES_REQUEST__INIT;
    struct home_front_message self;
    struct bytes body;
    home_front_to_message(&h->self, &self);
    self.front.state = h->may_return ? FRONT_ACTIVE : 0;
    m.cluster_id = h->cluster_id;
    m.version = h->table->version;
    m.down_checksum = h->down_checksum;
    m.front = &self.front;
    m.may_divide = h->may_divide;
    m.kept = MAX(h->kept, now_ns < h->left_ns + RECOUNT_NS);
    bytes_init(&body, REPORT_BYTES_MAX);
    message_pack(&body, &m.base);
    put_readiness(h, &body);
    homes_put_usage(h, &body);
    assert(!h->request.active);
    h->request.data = h;
    if (bytes_error(&body) == 0 &&
        broker_link_request(to->link, BROKER_CLUSTER_DESCRIBE, &head.base, body.data, body.len,
                            BROKER_CLUSTER, &h->request, on_reply) == 0) {
        h->asked = *to;
        h->asked_ns = now_ns;
        h->due_ns = now_ns; /* the reply postpones it */
    }
    bytes_close(&body);
}

static void on_tick(struct env_timer *timer)
{
    struct homes *h = timer->data;
    struct client_controller controller;
    uint64_t now_ns = env_now_ns(h->env);
    env_timer_start_aligned(timer, h->is_known ? TICK_US : TICK_US / 5, on_tick);
    homes_save(h, now_ns);
    int rc = client_find_controller(h->client, &controller);
    if (rc == WEIR_ENOTFOUND) {
        h->upgrade = UPGRADE_DONE;
        take_undivided(h);
    }
    if (rc != 0) {
        return;
    }
    bool is_another = controller.term != h->asked.term;
    if (h->request.active && (is_another || now_ns > h->asked_ns + TIMEOUT_NS)) {
        broker_request_cancel(&h->request);
    }
    bool is_due = is_another || controller.meta_offset != h->asked.meta_offset ||
                  now_ns + SLACK_NS >= h->due_ns;
    if (is_due && !h->request.active) {
        send_report(h, &controller, now_ns);
    }
}

int homes_report_start(struct homes *h, struct weir_client *client)
{
    h->is_known = homes_load(h) || presumes_undivided(h);
    h->may_return = h->self.front.node.no_log && h->self.front.node.id > CONFIG_INSTANCE_ID_STEP;
    h->left_ns = env_now_ns(h->env);
    int rc = env_timer_init(h->env, &h->timer);
    if (rc == 0) {
        h->client = client;
        h->timer.data = h;
        homes_report_soon(h);
    }
    return rc;
}

void homes_report_soon(struct homes *h)
{
    if (h->client != NULL && (h->due_ns != 0 || h->asked_ns == 0)) {
        h->due_ns = 0;
        env_timer_start(&h->timer, SOON_US, on_tick);
    }
}

void homes_report_stop(struct homes *h)
{
    if (h->client == NULL) {
        return;
    }
    broker_request_cancel(&h->request);
    env_timer_close(&h->timer);
    homes_save_detach(h); /* the last write follows a running one */
    h->saved_ns = 0;
    homes_save(h, env_now_ns(h->env));
    homes_save_detach(h);
}
