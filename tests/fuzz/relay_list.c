/* Any bytes as changes of the list of relays: it stays sorted, and can be sent on. */
#include <assert.h>
#include <string.h>

#include "nodes/upstream/relay_list.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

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
    json_decref(whole);
    json_decref(changes);
    relay_list_close(&copy);
    relay_list_close(&list);
    return 0;
}
