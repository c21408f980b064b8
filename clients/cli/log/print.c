#include "clients/cli/log/print.h"

#include <jansson.h>
#include <stdio.h>
#include <string.h>

#include "base/crc32c.h"
#include "clients/cli/json.h"
#include "clients/cli/terminal/filter.h"
#include "config/config.h"
#include "net/json/grow.h"
#include "proto/print.h"

#define RECORD_TEXT_MAX (8u << 20)

enum log_format log_format_of(const char *name)
{
    static const char *const names[] = {[LOG_FORMAT_VALUE] = "value",
                                        [LOG_FORMAT_RECORD] = "record",
                                        [LOG_FORMAT_JSON] = "json",
                                        [LOG_FORMAT_CRC] = "crc",
                                        [LOG_FORMAT_COUNT] = "count"};
    for (enum log_format f = LOG_FORMAT_VALUE; f <= LOG_FORMAT_COUNT; f++) {
        if (strcmp(names[f], name) == 0) {
            return f;
        }
    }
    return LOG_FORMAT_AUTO;
}

/* Text if it is UTF-8, else hex under another name: every record has an exact line. */
static json_t *put_bytes(json_t *o, const char *name, const char *hex_name, const uint8_t *data,
                         int32_t len)
{
    if (data == NULL) {
        o = json_with_field(o, name, json_null());
        return o;
    }
    json_t *s = json_stringn((const char *)data, (size_t)len);
    if (s != NULL) {
        o = json_with_field(o, name, s);
        return o;
    }
    o = json_with_field(o, hex_name, cli_json_hex(data, (size_t)len));
    return o;
}

/* One at a time: a record may have millions. */
static void print_headers(struct batch_headers headers)
{
    struct batch_header h;
    (void)fputs(",\"headers\":[", stdout);
    while (batch_headers_next(&headers, &h)) {
        json_t *o = json_object();
        o = put_bytes(o, "key", "key_hex", h.key, h.key_len);
        o = put_bytes(o, "value", "value_hex", h.value, h.value_len);
        cli_put_json(o, JSON_COMPACT | JSON_PRESERVE_ORDER);
        putchar(headers.count > 0 ? ',' : ']');
    }
}

static void print_json(uint32_t partition, const struct batch_record *r,
                       struct batch_headers headers)
{
    json_t *o = json_object();
    o = json_with_field(o, "partition", json_integer(partition));
    o = json_with_field(o, "offset", json_integer(r->offset.v));
    o = json_with_field(o, "time_ms", json_integer(r->timestamp_ms));
    o = put_bytes(o, "key", "key_hex", r->key, r->key_len);
    o = put_bytes(o, "value", "value_hex", r->value, r->value_len);
    putchar('{');
    cli_put_json(o, JSON_COMPACT | JSON_PRESERVE_ORDER | JSON_EMBED);
    if (headers.count > 0) {
        print_headers(headers);
    }
    (void)fputs("}\n", stdout);
}

/* Shows a record that can't be decoded (foreign bytes in our topic) in hex. */
static void print_decoded(const char *topic, uint32_t partition, const struct batch_record *r,
                          size_t len)
{
    struct bytes out;
    bytes_init(&out, RECORD_TEXT_MAX);
    int rc = record_print(topic, r->value, len, &out);
    printf("%u-%lld ", partition, (long long)r->offset.v);
    if (rc == 0) {
        (void)fwrite(out.data, 1, out.len, stdout);
    } else {
        printf("not a record: ");
        for (size_t i = 0; i < len; i++) {
            printf("%02x", r->value[i]);
        }
    }
    putchar('\n');
    bytes_close(&out);
}

/* The keys of the log's users (proto/access.proto) would allow guessing their passwords. */
static bool has_keys(const char *topic, const struct batch_record *r)
{
    static const char prefix[] = "access/";
    return strcmp(topic, CONFIG_TOPIC_META) == 0 && r->key_len >= (int32_t)sizeof(prefix) &&
           memcmp(r->key, prefix, sizeof(prefix) - 1) == 0;
}

void log_print_record(enum log_format format, const char *topic, uint32_t partition,
                      const struct batch_record *r, struct batch_headers headers)
{
    static const char instead[] = "(see `weir access list`)";
    struct batch_record hidden;
    if (has_keys(topic, r)) {
        hidden = *r;
        hidden.value = (const uint8_t *)instead;
        hidden.value_len = sizeof(instead) - 1;
        r = &hidden;
    }
    size_t len = r->value_len > 0 ? (size_t)r->value_len : 0;
    switch (format) {
    case LOG_FORMAT_RECORD:
        print_decoded(topic, partition, r, len);
        return;
    case LOG_FORMAT_AUTO: /* resolved by the argument parser */
    case LOG_FORMAT_VALUE:
        terminal_filter_pass_data();
        (void)fwrite(r->value != NULL ? (const char *)r->value : "", 1, len, stdout);
        putchar('\n');
        return;
    case LOG_FORMAT_JSON:
        flockfile(stdout); /* once, instead of for each small piece */
        print_json(partition, r, headers);
        funlockfile(stdout);
        return;
    case LOG_FORMAT_COUNT:
        return;
    case LOG_FORMAT_CRC:
        printf("%u %lld %08x\n", partition, (long long)r->offset.v, crc32c(0, r->value, len));
        return;
    }
}

void log_print_count(bool json, uint64_t records, uint64_t bytes, uint64_t elapsed_ns)
{
    double seconds = (double)elapsed_ns / 1e9;
    if (json) {
        printf("{\"records\":%llu,\"bytes\":%llu,\"seconds\":%.3f}\n", (unsigned long long)records,
               (unsigned long long)bytes, seconds);
        return;
    }
    printf("%llu records %llu bytes %.3f s %.0f records/s\n", (unsigned long long)records,
           (unsigned long long)bytes, seconds, seconds > 0 ? (double)records / seconds : 0);
}
