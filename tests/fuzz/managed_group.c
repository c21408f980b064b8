/* Any stored members of KIP-848 load or are dropped. Loaded ones are stored and read again, and end
 * when their sessions do. Input: records, each behind a byte with its length. The whole input is
 * also the subscription of a classic member that joins. */
#include <assert.h>

#include "nodes/broker/groups/managed/mixed.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static bool find_topic(struct managed_host *host, const char *name, struct managed_topic *ret_topic)
{
    static const uint8_t id[TOPIC_ID_SIZE] = {1};
    (void)host;
    *ret_topic = (struct managed_topic){id, 1, 4};
    return strlen(name) == 1;
}

static bool lags(struct managed_host *host, const char *name, uint32_t number)
{
    (void)host;
    (void)name;
    return number > 2;
}

static void join(struct managed_group *g, struct classic_data subscription)
{
    struct classic_protocol protocol = {"sticky", subscription};
    struct classic_join request = {.sender = {"", "", -1},
                                   .client_id = "",
                                   .host = "",
                                   .session_ms = 1000,
                                   .protocol_type = "consumer",
                                   .protocols = &protocol,
                                   .n_protocols = 1};
    struct managed_answer answer;
    (void)mixed_join(g, &(struct mixed_join){.join = request, .new_id = "new"}, 0, &answer);
}

static void store(struct managed_group *g, struct group_view *view)
{
    struct bytes batch;
    struct batch_builder b;
    struct batch_iter it;
    struct batch_record r;
    bytes_init(&batch, 64U << 20);
    batch_begin(&b, &batch, 0);
    g->version_stored = 0;
    managed_put_changes(g, &b, 0);
    (void)batch_finish(&b);
    int rv = batch_iter_init(&it, batch.data, batch.len, NULL);
    while (rv == 0 && batch_iter_next(&it, &r, NULL) == 1) {
        rv = group_view_apply(view, &r);
    }
    assert(rv == 0);
    bytes_close(&batch);
}

static void check(struct group_view *view, struct classic_data input)
{
    static const uint64_t version = 1;
    struct managed_host host = {.find_topic = find_topic,
                                .lags = lags,
                                .limits = {CLASSIC_MEMBERS_MAX, INT32_MAX},
                                .topics_version = &version};
    struct classic_host classic_host = {0};
    const struct view_group *known = list_entry(view->in_order.next, struct view_group, order);
    struct managed_group *g = managed_load(&host, known, 0);
    struct classic_group *classic = mixed_to_classic(g, &classic_host, 0);
    if (classic != NULL) {
        classic_free(classic);
    }
    join(g, input);
    store(g, view);
    struct managed_group *copy = managed_load(&host, known, 0);
    assert(copy->state->n_members == g->state->n_members && copy->bytes == g->bytes);
    managed_free(copy);
    managed_tick(g, UINT64_MAX / 2);
    store(g, view);
    assert(known->managed_by_id.n == 0);
    managed_free(g);
    assert(host.bytes == 0);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct group_view view;
    group_view_init(&view);
    for (size_t at = 0; at < size && data[at] < size - at; at += 1U + data[at]) {
        struct batch_record r = {.value = data + at + 1, .value_len = data[at]};
        (void)group_view_apply(&view, &r);
    }
    if (view.groups.n > 0) {
        check(&view, (struct classic_data){data, size});
    }
    group_view_close(&view);
    return 0;
}
