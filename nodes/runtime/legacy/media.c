#include <inttypes.h>

#include "nodes/runtime/legacy/routes.h"
#include "proto/calls/media.pb-c.h"
#include "proto/messages.h"

#define GONE 410

int legacy_write_standby(const void *reply, struct bytes *body)
{
    const Weir__StandbyReply *m = reply;
    (void)body;
    return m->is_held ? 200 : GONE;
}

int legacy_read_standby(int status, const struct http_body *body, struct bytes *packed)
{
    Weir__StandbyReply m = WEIR__STANDBY_REPLY__INIT;
    (void)body;
    m.is_held = status == 200;
    message_pack(packed, &m.base);
    return m.is_held || status == GONE ? 0 : WEIR_EUNAVAILABLE;
}

int legacy_write_sizes(const void *reply, struct bytes *body)
{
    const Weir__RecordingSizesReply *m = reply;
    json_t *rows = json_array();
    int rc = 0;
    for (size_t i = 0; rc == 0 && i < m->n_recordings; i++) {
        const Weir__RecordingSize *r = m->recordings[i];
        json_t *row =
            json_pack("[s, o, I, I, I]", r->channel, json_sprintf("%016" PRIx64, r->broadcast),
                      (json_int_t)r->ended_ms, (json_int_t)r->bytes, (json_int_t)r->trash_offset);
        rc = json_array_append_new(rows, row);
    }
    legacy_put_json(body, rows);
    return rc == 0 ? 200 : 503;
}

/* Packed replies with one recording each add up to one with all. */
int legacy_read_sizes(int status, const struct http_body *body, struct bytes *packed)
{
    if (status != 200) {
        return WEIR_EUNAVAILABLE;
    }
    json_t *rows = json_loadb((const char *)body->data, body->len, 0, NULL);
    int rc = json_is_array(rows) ? 0 : WEIR_EPROTO;
    for (size_t i = 0; rc == 0 && i < json_array_size(rows); i++) {
        const json_t *row = json_array_get(rows, i);
        json_t *reply = json_pack("{s:[{s:O, s:O, s:O, s:O, s:O}]}", "recordings", "channel",
                                  json_array_get(row, 0), "broadcast", json_array_get(row, 1),
                                  "ended_ms", json_array_get(row, 2), "bytes",
                                  json_array_get(row, 3), "trash_offset", json_array_get(row, 4));
        rc = legacy_pack_json(&weir__recording_sizes_reply__descriptor, reply, packed);
    }
    json_decref(rows);
    return rc;
}
