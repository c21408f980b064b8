/* A message of a chat client: repairing any text keeps its length, leaves valid text that needs no
 * further repair, and changes nothing in valid text. It is parsed as Jansson parses it. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "nodes/runtime/json/load.h"
#include "nodes/site/gate/text.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char *text = malloc(size + 1);
    if (text == NULL) {
        return 0;
    }
    memcpy(text, data, size);
    text[size] = '\0';
    json_t *ours = json_load_request(text, size, NULL);
    json_t *general = json_loadb(text, size, JSON_REJECT_DUPLICATES, NULL);
    assert(ours == general || json_equal(ours, general));
    json_decref(ours);
    json_decref(general);
    (void)text_fault(text);
    bool repaired = text_repair_json(text, size);
    assert(repaired || memcmp(text, data, size) == 0);
    assert(!text_repair_json(text, size));
    (void)text_fault(text);
    free(text);
    return 0;
}
