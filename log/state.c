#include "log/state.h"

#include <string.h>

#include "base/crc32c.h"
#include "log/control.h"
#include "log/records/entry.h"
#include "log/records/pack.h"

#define MAGIC   "WEIRSTAT"
#define VERSION 1

enum {
    AT_CRC = 8,
    AT_VERSION = 12,
    AT_INDEX = 16,
    AT_TERM = 24,
    AT_SECTIONS = 32,
    AT_ZERO = 36,
    HEADER_SIZE = 40,
};

enum section { SECTION_PRODUCERS = 1, SECTION_TRANSACTIONS = 2, N_SECTIONS = 2 };

void log_state_init(struct log_state *s)
{
    *s = (struct log_state){.index = {0}};
    producers_init(&s->producers);
}

void log_state_close(struct log_state *s)
{
    producers_close(&s->producers);
    open_table_close(&s->transactions);
    log_state_init(s);
}

int log_state_reserve(struct log_state *s, enum log_entry_type type, const void *payload,
                      size_t len, uint32_t *need)
{
    if (type != LOG_ENTRY_BATCH) {
        return 0;
    }
    struct batch_producer b = batch_producer_of(payload);
    struct entry_transaction trailer;
    bool has_transaction = entry_transaction_of(payload, len, &trailer);
    *need += has_transaction || producers_unknown(&s->producers, &b);
    int rc = has_transaction ? open_table_reserve(&s->transactions, *need) : 0;
    return rc == 0 ? producers_reserve(&s->producers, *need) : rc;
}

static void fold_transaction(struct log_state *s, const struct batch_producer *b,
                             const void *payload, size_t len)
{
    struct entry_transaction trailer;
    if (!entry_transaction_of(payload, len, &trailer)) {
        return;
    }
    open_table_fold(&s->transactions, payload, &trailer);
    if (trailer.fences) {
        producers_fence(&s->producers, b, entry_append_ms(payload, len));
    }
}

void log_state_fold(struct log_state *s, struct log_index index, struct log_term term,
                    enum log_entry_type type, const void *payload, size_t len)
{
    if (index.v <= s->index.v) {
        return; /* already folded: the state was imported, and is ahead of the log */
    }
    s->index = index;
    s->term = term;
    if (type == LOG_ENTRY_BATCH) {
        struct batch_producer b = batch_producer_of(payload);
        if (b.id >= 0) {
            producers_add(&s->producers, &b, batch_base_offset(payload),
                          entry_append_ms(payload, len));
            fold_transaction(s, &b, payload, len);
        } else if (blank_forgotten_ms(payload) > s->producers.forgotten_ms) {
            s->producers.forgotten_ms = blank_forgotten_ms(payload);
        }
    }
    /* No decision passes an open transaction. This ends those whose markers are gone. */
    struct control control;
    if (type == LOG_ENTRY_CONTROL && control_decode(payload, len, &control, NULL) == 0) {
        open_table_settle(&s->transactions, control.offset);
    }
}

/* --- Encoding --- */

static size_t section_begin(struct bytes *out, enum section kind)
{
    bytes_put_le32(out, kind);
    bytes_put_le32(out, 0);
    return out->len;
}

static void section_end(struct bytes *out, size_t start)
{
    if (bytes_error(out) == 0) {
        store_le32(out->data + start - 4, (uint32_t)(out->len - start));
    }
}

void log_state_encode(const struct log_state *s, struct bytes *out)
{
    size_t start = out->len;
    bool has_transactions = open_table_is_used(&s->transactions);
    if (!open_table_is_complete(&s->transactions)) {
        out->error = WEIR_ECORRUPT;
        return;
    }
    bytes_put(out, MAGIC, 8);
    bytes_put_le32(out, 0);
    bytes_put_le32(out, VERSION);
    bytes_put_le64(out, s->index.v);
    bytes_put_le64(out, s->term.v);
    bytes_put_le32(out, has_transactions ? SECTION_TRANSACTIONS : SECTION_PRODUCERS);
    bytes_put_le32(out, 0);
    size_t at = section_begin(out, SECTION_PRODUCERS);
    producers_encode(&s->producers, out);
    section_end(out, at);
    if (has_transactions) {
        at = section_begin(out, SECTION_TRANSACTIONS);
        open_table_encode(&s->transactions, out);
        section_end(out, at);
    }
    if (bytes_error(out) == 0) {
        uint8_t *data = out->data + start;
        store_le32(data + AT_CRC, crc32c(0, data + AT_VERSION, out->len - start - AT_VERSION));
    }
}

static int decode_sections(struct log_state *s, struct cursor *c, uint32_t n, struct error *err)
{
    for (uint32_t i = 0; i < n; i++) {
        uint32_t kind = cursor_le32(c), len = cursor_le32(c);
        const uint8_t *data = cursor_take(c, len);
        if (!cursor_ok(c)) {
            break;
        }
        if (kind != i + 1 || kind > N_SECTIONS) {
            return error_set(err, WEIR_EVERSION, "state: section %u", kind);
        }
        int rc = kind == SECTION_PRODUCERS ? producers_decode(&s->producers, data, len, err)
                                           : open_table_decode(&s->transactions, data, len, err);
        if (rc != 0) {
            return rc;
        }
    }
    if (!cursor_ok(c) || cursor_left(c) != 0 || n == 0) {
        return error_set(err, WEIR_ECORRUPT, "state: malformed, %u sections", n);
    }
    return 0;
}

int log_state_decode(struct log_state *s, const void *data, size_t n, struct error *err)
{
    const uint8_t *p = data;
    if (n < HEADER_SIZE || memcmp(p, MAGIC, 8) != 0 ||
        load_le32(p + AT_CRC) != crc32c(0, p + AT_VERSION, n - AT_VERSION)) {
        return error_set(err, WEIR_ECORRUPT, "state: wrong checksum");
    }
    if (load_le32(p + AT_VERSION) != VERSION) {
        return error_set(err, WEIR_EVERSION, "state: version %u", load_le32(p + AT_VERSION));
    }
    if (load_le32(p + AT_ZERO) != 0) {
        return error_set(err, WEIR_ECORRUPT, "state: header");
    }
    struct log_state fresh;
    struct cursor c;
    log_state_init(&fresh);
    fresh.index = LOG_INDEX(load_le64(p + AT_INDEX));
    fresh.term = LOG_TERM(load_le64(p + AT_TERM));
    cursor_init(&c, p + HEADER_SIZE, n - HEADER_SIZE);
    int rc = decode_sections(&fresh, &c, load_le32(p + AT_SECTIONS), err);
    if (rc != 0) {
        log_state_close(&fresh);
        return rc;
    }
    log_state_close(s);
    *s = fresh;
    return 0;
}
