/* Splits a batch that a broker has refused as too large. The client does not know a topic's
 * `max.message.bytes`, so each refusal halves its estimate.
 *
 * Every record keeps its sequence number. So later batches stay valid, and no record is stored
 * twice even if an earlier attempt has stored the whole batch. */
#include <assert.h>
#include <stdlib.h>

#include "clients/log/client_priv.h"

/* False: no memory. */
static bool copy_record(struct batch *to, const struct batch_record *r, struct batch_headers from)
{
    struct batch_header *headers = calloc((size_t)from.count + 1, sizeof(*headers));
    size_t n = 0;
    if (headers == NULL) {
        return false;
    }
    while (batch_headers_next(&from, &headers[n])) {
        n++;
    }
    batch_add_with_headers(&to->builder, r, headers, n);
    free(headers);
    return bytes_error(&to->data) == 0;
}

/* An empty piece that starts at that record of `whole`. NULL: no memory. */
static struct batch *piece_new(const struct batch *whole, uint32_t first)
{
    struct batch *piece = producer_batch_new(whole->partition, whole->builder.base_timestamp_ms);
    if (piece != NULL) {
        piece->data.max = whole->data.max;
        piece->order = whole->order + first;
        piece->created_ns = whole->created_ns;
        piece->sent_ns = whole->sent_ns;
        piece->has_times = whole->has_times;
        piece->maybe_stored = whole->maybe_stored;
    }
    return piece;
}

/* Adds the pieces to the front of the list. A piece exceeds bytes_max only if it has one record.
 * False: no memory. */
static bool cut(const struct batch *whole, size_t bytes_max, struct list *pieces)
{
    struct batch_iter it;
    struct batch *piece = NULL;
    int rv = batch_iter_init(&it, whole->data.data, whole->data.len, NULL);
    assert(rv == 0); /* this client has built it */
    for (uint32_t i = 0; i < whole->n_records; i++) {
        struct batch_record r;
        struct batch_headers headers;
        size_t left = cursor_left(&it.c);
        rv = batch_iter_next_with_headers(&it, &r, &headers, NULL);
        assert(rv == 1);
        if (piece == NULL || piece->data.len + (left - cursor_left(&it.c)) > bytes_max) {
            piece = piece_new(whole, i);
            if (piece == NULL) {
                return false;
            }
            list_push_front(pieces, &piece->link);
        }
        if (!producer_room_for_record(piece) || !copy_record(piece, &r, headers)) {
            return false;
        }
        piece->records[piece->n_records++] = whole->records[i];
    }
    return true;
}

bool split_batch(struct batch *whole, struct list *pieces)
{
    struct client_topic *t = whole->partition->topic;
    uint32_t half = (uint32_t)(whole->data.len / 2);
    if (whole->n_records < 2) {
        return false;
    }
    if (t->batch_bytes_max == 0 || half < t->batch_bytes_max) {
        t->batch_bytes_max = half;
    }
    if (!cut(whole, t->batch_bytes_max, pieces)) {
        for (struct list *el = list_pop(pieces); el != NULL; el = list_pop(pieces)) {
            producer_batch_recycle(t->client, list_entry(el, struct batch, link));
        }
        return false;
    }
    LIST_FOREACH(it, pieces)
    {
        numbering_inherit(list_entry(it, struct batch, link), whole);
    }
    list_entry(pieces->next, struct batch, link)->bytes = whole->bytes; /* it completes last */
    producer_batch_recycle(t->client, whole);
    return true;
}
