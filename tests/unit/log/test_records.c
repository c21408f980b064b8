/* Batches from clients: decoders, headers, validation, and the entries that they become.
 * tests/golden/log/batches has the same three records from librdkafka 2.0 and kafka-python 2.0. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "compress.h"
#include "log/records/batch_compress.h"
#include "log/records/batch_priv.h"
#include "log/records/compression.h"
#include "log/records/entry.h"
#include "log/records/validate.h"

#define ENTRY_GOLDEN "tests/golden/log/entry_v2.bin"
#define TIME_MS      INT64_C(1700000000000)
#define APPEND_MS    INT64_C(1800000000123)

static const char *const client_batches[] = {
    "librdkafka_none",     "librdkafka_gzip",  "librdkafka_snappy",
    "librdkafka_lz4",      "librdkafka_zstd",  "kafka_python_gzip",
    "kafka_python_snappy", "kafka_python_lz4", "kafka_python_zstd",
};
#define CLIENT_BATCHES (sizeof(client_batches) / sizeof(client_batches[0]))

static struct error err;
static struct bytes batch, scratch, out;

static int setup(void **state)
{
    (void)state;
    bytes_init(&batch, SIZE_MAX);
    bytes_init(&scratch, BATCH_PLAIN_MAX);
    bytes_init(&out, SIZE_MAX);
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    bytes_close(&batch);
    bytes_close(&scratch);
    bytes_close(&out);
    return 0;
}

static void load(const char *path, struct bytes *to)
{
    FILE *f = fopen(path, "rbe");
    assert_non_null(f);
    bytes_reset(to);
    to->len = fread(bytes_reserve(to, 4096), 1, 4096, f);
    assert_int_equal(fclose(f), 0);
}

static void load_batch(const char *name)
{
    char path[128];
    (void)snprintf(path, sizeof(path), "tests/golden/log/batches/%s.bin", name);
    load(path, &batch);
}

static int validate(struct batch_summary *ret_summary)
{
    return batch_validate(batch.data, batch.len, BATCH_PLAIN_MAX, ret_summary, &err);
}

static void make_entry(void)
{
    struct batch_summary s;
    assert_int_equal(validate(&s), 0);
    assert_non_null(bytes_reserve(&batch, ENTRY_TRAILER_SIZE));
    entry_stamp(batch.data,
                &(struct entry_stamp){LOG_OFFSET(40), LOG_TERM(3), APPEND_MS, s.max_timestamp_ms});
    batch.len += ENTRY_TRAILER_SIZE;
}

static void describe_blob(struct bytes *text, const uint8_t *data, int32_t len)
{
    if (data == NULL) {
        bytes_printf(text, "null");
    } else {
        bytes_printf(text, "%.*s/%d", len < 5 ? len : 5, (const char *)data, len);
    }
}

/* Compares a line for each record: its time after TIME_MS, key, value and headers. */
static void assert_records(const struct bytes *of, const char *expected)
{
    struct batch_iter it;
    struct batch_record r;
    struct batch_headers headers;
    struct batch_header h;
    struct bytes text;
    bytes_init(&text, 4096);
    assert_int_equal(batch_iter_expand(&it, of->data, of->len, &scratch, &err), 0);
    while (batch_iter_next_with_headers(&it, &r, &headers, &err) == 1) {
        bytes_printf(&text, "%lld ", (long long)(r.timestamp_ms - TIME_MS));
        describe_blob(&text, r.key, r.key_len);
        bytes_put_u8(&text, ' ');
        describe_blob(&text, r.value, r.value_len);
        while (batch_headers_next(&headers, &h)) {
            bytes_printf(&text, " %.*s=", h.key_len, (const char *)h.key);
            describe_blob(&text, h.value, h.value_len);
        }
        bytes_put_u8(&text, '\n');
    }
    bytes_put_u8(&text, 0);
    assert_string_equal((const char *)text.data, expected);
    bytes_close(&text);
}

#define FIRST  " apple/5 red r/160 trace=1/1 trace=2/1 none=null\n"
#define SECOND " null green/240\n"
#define THIRD  " apple/5 null empty=/0\n"

/* --- Decoders --- */

static void batches_of_real_clients__have_their_times_and_headers(void **state)
{
    (void)state;
    for (size_t i = 0; i < CLIENT_BATCHES; i++) {
        struct batch_summary s;
        load_batch(client_batches[i]);
        assert_int_equal(validate(&s), 0);
        assert_non_null(strstr(client_batches[i], compression_name(batch_codec_of(&s.info))));
        assert_int_equal(s.min_timestamp_ms, TIME_MS - 1000);
        assert_int_equal(s.max_timestamp_ms, TIME_MS + 5);
        assert_int_equal(s.plain_size, 526);
        assert_true(s.has_keyless);
        assert_int_equal(batch_is_basic(&s), i == 0);
        assert_records(&batch, "5" FIRST "-1000" SECOND "2" THIRD);
    }
}

static void truncated_or_extended_records__are_corrupt(void **state)
{
    (void)state;
    for (size_t i = 0; i < CLIENT_BATCHES; i++) {
        struct batch_summary s;
        load_batch(client_batches[i]);
        size_t whole = batch.len;
        bytes_put_u8(&batch, 7);
        for (; batch.len >= BATCH_HEADER_SIZE; batch.len--) {
            batch_seal(batch.data, batch.len);
            assert_int_equal(validate(&s), batch.len == whole ? 0 : WEIR_ECORRUPT);
        }
    }
}

/* Runs of repeated bytes between random ones. */
static void fill(struct bytes *to, size_t n, unsigned run)
{
    uint32_t seed = 1;
    bytes_reset(to);
    uint8_t *p = bytes_reserve(to, n);
    for (size_t i = 0; i < n; i++) {
        seed = i % run == 0 ? seed * 1664525U + 1013904223U : seed;
        p[i] = (uint8_t)(seed >> 24);
    }
    to->len = n;
}

static int decode(enum encoder encoder, size_t limit)
{
    bytes_close(&scratch);
    bytes_init(&scratch, limit);
    int rc = compression_decode(encoder_codec(encoder), out.data, out.len, &scratch);
    assert_true(scratch.len <= limit && scratch.cap < 2 * limit);
    return rc;
}

static void decoders__fill_their_limit_exactly(void **state)
{
    (void)state;
    static const size_t sizes[] = {100, 16384, 16385, 131072, 300001};
    for (enum encoder e = 0; e < ENCODERS; e++) {
        for (unsigned i = 0; i < 15; i++) {
            size_t n = sizes[i % 5];
            fill(&batch, n, 1U << (i / 5 * 5));
            bytes_reset(&out);
            compress_bytes(e, batch.data, n, &out);
            assert_int_equal(decode(e, n - 1), WEIR_ETOOBIG);
            assert_int_equal(decode(e, n), 0);
            assert_int_equal(scratch.len, n);
            assert_int_equal(memcmp(scratch.data, batch.data, n), 0);
        }
    }
}

static void gzip_and_zstd__may_have_several_parts(void **state)
{
    (void)state;
    static const enum encoder encoders[] = {ENCODER_GZIP, ENCODER_ZSTD, ENCODER_ZSTD_STREAM};
    fill(&batch, 50000, 8);
    for (unsigned i = 0; i < 3; i++) {
        bytes_reset(&out);
        compress_bytes(encoders[i], batch.data, 20000, &out);
        compress_bytes(encoders[i], batch.data + 20000, 30000, &out);
        assert_int_equal(decode(encoders[i], 49999), WEIR_ETOOBIG);
        assert_int_equal(decode(encoders[i], 50000), 0);
        assert_int_equal(memcmp(scratch.data, batch.data, 50000), 0);
    }
}

static void compression_bombs__are_too_big(void **state)
{
    (void)state;
    uint8_t *zeros = calloc(1, BATCH_PLAIN_MAX);
    for (enum encoder e = ENCODER_GZIP; e < ENCODERS; e++) {
        struct batch_builder b;
        struct batch_summary s;
        bytes_reset(&batch);
        batch_begin(&b, &batch, 0);
        batch_add(&b, 0, NULL, 0, zeros, BATCH_PLAIN_MAX);
        assert_true(batch_finish(&b) > 0);
        compress_batch(e, &batch);
        assert_true(batch.len < 1 << 20);
        assert_int_equal(batch_validate(batch.data, batch.len, SIZE_MAX, &s, &err), WEIR_ETOOBIG);
        assert_non_null(strstr(err.text, "after decompression"));
    }
    free(zeros);
}

static void sizes_that_a_header_claims__take_no_memory(void **state)
{
    (void)state;
    bytes_put(&out, "\xff\xff\xff\xff\x0f", 5); /* 4 GiB */
    assert_int_equal(decode(ENCODER_SNAPPY, BATCH_PLAIN_MAX), WEIR_ETOOBIG);
    assert_int_equal(scratch.cap, 0);
    bytes_reset(&out);
    bytes_put(&out, "\x28\xb5\x2f\xfd\xa0\xff\xff\xff\xff\x01\0\0", 12); /* 4 GiB */
    assert_int_equal(decode(ENCODER_ZSTD, BATCH_PLAIN_MAX), WEIR_ETOOBIG);
    assert_int_equal(scratch.cap, 0);
    bytes_reset(&out);
    bytes_put(&out, "\x28\xb5\x2f\xfd\0\xa0\x01\0\0", 9); /* a window of 1 GiB */
    assert_int_equal(decode(ENCODER_ZSTD, BATCH_PLAIN_MAX), WEIR_ECORRUPT);
    assert_int_equal(scratch.cap, 0);
}

/* --- Validation --- */

static int validate_with_byte(size_t at, uint8_t value)
{
    struct batch_summary s;
    load_batch("librdkafka_lz4");
    batch.data[at] = value;
    batch_seal(batch.data, batch.len);
    return validate(&s);
}

static void batches_that_no_client_may_send__are_refused(void **state)
{
    (void)state;
    struct batch_summary s;
    assert_int_equal(validate_with_byte(AT_MAGIC, 1), WEIR_EVERSION);
    assert_int_equal(validate_with_byte(AT_ATTRIBUTES + 1, 5), WEIR_ECORRUPT);  /* codec */
    assert_int_equal(validate_with_byte(AT_ATTRIBUTES + 1, 1), WEIR_ECORRUPT);  /* another one */
    assert_int_equal(validate_with_byte(AT_ATTRIBUTES + 1, 0x13), WEIR_EINVAL); /* transactional */
    assert_int_equal(validate_with_byte(AT_ATTRIBUTES + 1, 0x23), WEIR_EINVAL); /* control */
    assert_int_equal(validate_with_byte(AT_LAST_OFFSET_DELTA + 3, 9), WEIR_EINVAL);
    assert_int_equal(validate_with_byte(AT_PRODUCER_ID, 0), WEIR_EINVAL); /* without an epoch */
    load_batch("librdkafka_lz4");
    batch.data[AT_BASE_TIMESTAMP] ^= 1;
    assert_int_equal(validate(&s), WEIR_ECORRUPT);
    load_batch("librdkafka_lz4");
    make_entry(); /* with an append time of its own choice */
    assert_int_equal(validate(&s), WEIR_EINVAL);
}

static void missing_max_timestamp__is_filled_in(void **state)
{
    (void)state;
    struct entry_info info;
    load_batch("kafka_python_snappy");
    store_be64(batch.data + AT_MAX_TIMESTAMP, UINT64_MAX);
    batch_seal(batch.data, batch.len);
    make_entry();
    assert_int_equal(entry_check(batch.data, batch.len, &info, &err), 0);
    assert_int_equal(info.batch.max_timestamp_ms, TIME_MS + 5);
}

static void thousand_headers__are_kept_but_hidden_from_older_clients(void **state)
{
    (void)state;
    static struct batch_header many[1000];
    const struct batch_record r = {
        .timestamp_ms = TIME_MS, .value = (const uint8_t *)"v", .value_len = 1};
    struct batch_builder b;
    struct batch_summary s;
    struct batch_iter it;
    struct batch_record found;
    struct batch_headers headers;
    for (size_t i = 0; i < 1000; i++) {
        many[i] = (struct batch_header){(const uint8_t *)"k", 1, NULL, -1};
    }
    batch_begin(&b, &batch, TIME_MS);
    batch_add_with_headers(&b, &r, many, 1000);
    batch_add_with_headers(&b, &r, many, 1);
    assert_true(batch_finish(&b) > 0);
    assert_int_equal(validate(&s), 0);
    assert_false(batch_is_basic(&s));
    assert_int_equal(batch_iter_init(&it, batch.data, batch.len, &err), 0);
    assert_int_equal(batch_iter_next_with_headers(&it, &found, &headers, &err), 1);
    assert_int_equal(headers.count, 1000);
    assert_int_equal(batch_make_basic(batch.data, batch.len, &out, &err), batch.len);
    assert_records(&out, "0 null v/1\n0 null v/1 k=null\n");
}

/* --- Entries --- */

static void entry_of_version_2__reads_and_writes_the_same(void **state)
{
    (void)state;
    struct entry_info info;
    load_batch("librdkafka_zstd");
    make_entry();
    if (getenv("WEIR_MAKE_GOLDEN") != NULL) {
        FILE *f = fopen(ENTRY_GOLDEN, "wbe");
        assert_non_null(f);
        assert_int_equal(fwrite(batch.data, 1, batch.len, f), batch.len);
        assert_int_equal(fclose(f), 0);
    }
    load(ENTRY_GOLDEN, &out);
    assert_int_equal(out.len, batch.len);
    assert_memory_equal(out.data, batch.data, out.len);
    assert_int_equal(entry_check(out.data, out.len, &info, &err), 0);
    assert_int_equal(info.size, out.len);
    assert_int_equal(info.append_ms, APPEND_MS);
    assert_int_equal(entry_end(&info), 43);
    assert_records(&out, "5" FIRST "-1000" SECOND "2" THIRD);
}

static void damaged_append_time__is_never_used(void **state)
{
    (void)state;
    load(ENTRY_GOLDEN, &batch);
    for (size_t bit = 0; bit < (size_t)8 * ENTRY_TRAILER_SIZE; bit++) {
        struct entry_info info;
        uint8_t *byte = batch.data + batch.len - ENTRY_TRAILER_SIZE + bit / 8;
        *byte ^= (uint8_t)(1U << bit % 8);
        assert_true(entry_parse(batch.data, batch.len, &info, &err) != 0 || info.size != batch.len);
        *byte ^= (uint8_t)(1U << bit % 8);
    }
}

static bool is_not_first(void *data, const struct batch_record *r)
{
    (void)data;
    return r->offset.v != 40;
}

static void thinned_entries__are_equal_for_all_codecs(void **state)
{
    (void)state;
    const struct entry_filter filter = {is_not_first, NULL, &scratch, .keeps_codec = false};
    uint32_t first_crc = 0;
    for (size_t i = 0; i < CLIENT_BATCHES; i++) {
        struct entry_info info;
        uint32_t removed;
        load_batch(client_batches[i]);
        make_entry();
        bytes_reset(&out);
        assert_int_equal(entry_thin(batch.data, batch.len, &filter, &out, &removed, &err), 0);
        assert_int_equal(entry_check(out.data, out.len, &info, &err), 0);
        assert_int_equal(info.append_ms, APPEND_MS);
        assert_records(&out, "-1000" SECOND "2" THIRD);
        first_crc = i == 0 ? load_be32(out.data + AT_CRC) : first_crc;
        assert_int_equal(load_be32(out.data + AT_CRC), first_crc);
    }
}

static bool is_any(void *data, const struct batch_record *r)
{
    (void)r;
    return *(const bool *)data;
}

static enum batch_codec codec_of(const struct bytes *entry)
{
    struct entry_info info;
    assert_int_equal(entry_check(entry->data, entry->len, &info, &err), 0);
    assert_int_equal(info.size, entry->len);
    return batch_codec_of(&info.batch);
}

static void thin(batch_keep_cb keep, void *data)
{
    const struct entry_filter filter = {keep, data, &scratch, .keeps_codec = true};
    uint32_t removed;
    bytes_reset(&out);
    assert_int_equal(entry_thin(batch.data, batch.len, &filter, &out, &removed, &err), 0);
    assert_int_equal(entry_append_ms(out.data, out.len), APPEND_MS);
}

static void thinned_entries__keep_their_codec_while_they_have_records(void **state)
{
    (void)state;
    for (size_t i = 0; i < CLIENT_BATCHES; i++) {
        load_batch(client_batches[i]);
        make_entry();
        thin(is_any, &(bool){true});
        assert_int_equal(out.len, batch.len);
        assert_memory_equal(out.data, batch.data, batch.len);
        thin(is_not_first, NULL);
        assert_int_equal(codec_of(&out), codec_of(&batch));
        assert_records(&out, "-1000" SECOND "2" THIRD);
        thin(is_any, &(bool){false});
        assert_int_equal(codec_of(&out), BATCH_CODEC_NONE);
    }
}

static void assert_round_trip(struct batch_compression how)
{
    const uint8_t *plain;
    size_t len;
    bytes_reset(&out);
    assert_int_equal(batch_compress(batch.data, batch.len, how, &out, &err), 0);
    assert_int_equal(codec_of(&out), how.codec);
    assert_int_equal(batch_expand(out.data, out.len, &scratch, &plain, &len, &err), 0);
    assert_int_equal(len, batch.len);
    assert_memory_equal(plain, batch.data, len);
}

static void encoders__take_noise_of_any_size_at_any_level(void **state)
{
    (void)state;
    static const int levels[] = {-131072, -1, 0, 1, 9, 22};
    static uint8_t noise[140000];
    uint32_t seed = 1;
    for (size_t i = 0; i < sizeof(noise); i++) {
        seed = seed * 1664525U + 1013904223U;
        noise[i] = (uint8_t)(seed >> 24U);
    }
    for (size_t size = sizeof(noise); size > 0; size /= 4) {
        struct batch_builder b;
        bytes_reset(&batch);
        batch_begin(&b, &batch, TIME_MS);
        batch_add(&b, TIME_MS, NULL, 0, noise, size);
        assert_true(batch_finish(&b) > 0);
        for (enum batch_codec codec = BATCH_CODEC_NONE; codec <= BATCH_CODEC_ZSTD; codec++) {
            for (size_t i = 0; i < sizeof(levels) / sizeof(levels[0]); i++) {
                assert_round_trip((struct batch_compression){codec, levels[i]});
            }
        }
    }
}

static size_t size_at(enum batch_codec codec, int level)
{
    assert_round_trip((struct batch_compression){codec, level});
    return out.len;
}

static void encoders__lower_the_level_of_a_large_batch(void **state)
{
    (void)state;
    struct batch_builder b;
    bytes_reset(&batch);
    batch_begin(&b, &batch, TIME_MS);
    for (uint32_t i = 0; batch.len <= 1U << 20U; i++) {
        const uint32_t value[] = {i * i % 997, i % 13, i % 7, i % 101};
        batch_add(&b, TIME_MS, NULL, 0, value, sizeof(value));
        assert_int_equal(bytes_error(&batch), 0);
    }
    assert_true(batch_finish(&b) > 0);
    assert_int_equal(size_at(BATCH_CODEC_GZIP, 9), size_at(BATCH_CODEC_GZIP, 4));
    assert_int_equal(size_at(BATCH_CODEC_LZ4, 17), size_at(BATCH_CODEC_LZ4, 3));
    assert_int_equal(size_at(BATCH_CODEC_ZSTD, 22), size_at(BATCH_CODEC_ZSTD, 6));
    assert_true(size_at(BATCH_CODEC_ZSTD, 6) < size_at(BATCH_CODEC_ZSTD, -100));
}

static void older_clients__get_plain_batches_with_the_append_time(void **state)
{
    (void)state;
    struct batch_info info;
    load(ENTRY_GOLDEN, &batch);
    assert_int_equal(batch_make_basic(batch.data, batch.len, &out, &err), 526);
    assert_int_equal(batch_check(out.data, out.len, &info, &err), 0);
    assert_int_equal(info.size, out.len);
    assert_int_equal(info.attributes, BATCH_ATTRIBUTE_APPEND_TIME);
    assert_int_equal(info.base_offset.v, 40);
    assert_records(&out, "100000000123" FIRST "100000000123" SECOND "100000000123" THIRD);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(batches_of_real_clients__have_their_times_and_headers),
        TEST(truncated_or_extended_records__are_corrupt),
        TEST(decoders__fill_their_limit_exactly),
        TEST(gzip_and_zstd__may_have_several_parts),
        TEST(compression_bombs__are_too_big),
        TEST(sizes_that_a_header_claims__take_no_memory),
        TEST(batches_that_no_client_may_send__are_refused),
        TEST(missing_max_timestamp__is_filled_in),
        TEST(thousand_headers__are_kept_but_hidden_from_older_clients),
        TEST(entry_of_version_2__reads_and_writes_the_same),
        TEST(damaged_append_time__is_never_used),
        TEST(thinned_entries__are_equal_for_all_codecs),
        TEST(thinned_entries__keep_their_codec_while_they_have_records),
        TEST(encoders__take_noise_of_any_size_at_any_level),
        TEST(encoders__lower_the_level_of_a_large_batch),
        TEST(older_clients__get_plain_batches_with_the_append_time),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
