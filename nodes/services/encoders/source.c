#include "nodes/services/encoders/source.h"

#include "nodes/site/secrets/seal.h"
#include "views/accounts/private.h"

int channel_source_get(const struct node *node, const char *channel,
                       struct channel_source *ret_source)
{
    Weir__PrivateRecord *record = NULL;
    struct seal seal;
    struct bytes text;
    int rc = private_get(node->views, PRIVATE_BODY(PULL), channel, &record);
    if (rc != 0) {
        return rc;
    }
    const Weir__PrivatePull *m = record->pull;
    *ret_source = (struct channel_source){.paused = m->paused, .changed_ms = m->changed_ms};
    seal_init(&seal, node->config);
    bytes_init(&text, m->address.len + 1);
    if (seal_open(&seal, m->address.data, m->address.len, &text)) {
        (void)source_address_parse((const char *)text.data, &ret_source->address, NULL);
    }
    bytes_close(&text);
    weir__private_record__free_unpacked(record, NULL);
    return 0;
}
