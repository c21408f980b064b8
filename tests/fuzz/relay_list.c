/* Any bytes as changes of the list of relays: it stays sorted, and can be sent on. The same
 * bytes as a report of viewers, a table of homes, a ticket, an answer about tickets
 * and the option relay.networks. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "nodes/upstream/home_table.h"
#include "nodes/upstream/regions.h"
#include "nodes/upstream/relay_list.h"
#include "nodes/upstream/rights/answer.h"
#include "nodes/upstream/sketch.h"
#include "nodes/upstream/ticket.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void read_as_hashes(const json_t *json)
{
    struct sketch sketch = {0};
    sketch_add_json(&sketch, json);
    assert(sketch_count_sample(&sketch, sketch_limit(UINT32_MAX)) >= sketch.n / 2);
    sketch_close(&sketch);
}

static void read_as_homes(const json_t *json)
{
    const struct config_url *urls[HOME_TABLE_EACH];
    struct home_table table = {0};
    home_table_set(&table, json, false);
    for (unsigned n = home_table_find(&table, "alice", urls); n > 0; n--) {
        assert(urls[n - 1]->at.host[0] != '\0');
    }
    home_table_close(&table);
}

static void read_as_rights(const uint8_t *data, size_t size)
{
    struct rights_answer answer;
    if (rights_answer_decode(data, size, &answer)) {
        struct http_body *body = rights_answer_encode(&answer);
        assert(body != NULL && rights_answer_decode(body->data, body->len, &answer));
        http_body_unref(body);
    }
}

static void read_as_text(const uint8_t *data, size_t size)
{
    char name[CONFIG_NAME_MAX];
    char *text = strndup((const char *)data, size);
    assert(text != NULL);
    (void)ticket_child(text, name);
    (void)regions_check(text, NULL);
    (void)regions_find(text, "192.0.2.1:1", text, name);
    free(text);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct relay_list list = {0};
    struct relay_list copy = {0};
    json_t *changes = json_loadb((const char *)data, size, 0, NULL);
    (void)relay_list_apply(&list, changes);
    (void)relay_list_apply(&list, changes);
    for (unsigned i = 1; i < list.n; i++) {
        assert(strcmp(list.entries[i - 1].name, list.entries[i].name) < 0);
    }
    json_t *whole = relay_list_changes(NULL, &list);
    assert(relay_list_apply(&copy, whole) == 0 && relay_list_equal(&copy, &list));
    read_as_hashes(changes);
    read_as_homes(changes);
    read_as_rights(data, size);
    read_as_text(data, size);
    json_decref(whole);
    json_decref(changes);
    relay_list_close(&copy);
    relay_list_close(&list);
    return 0;
}
