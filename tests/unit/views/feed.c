#include "feed.h"

#include <ftw.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/bytes.h"
#include "proto/messages.h"
#include "proto/rules.pb-c.h"

static int remove_one(const char *path, const struct stat *st, int type, struct FTW *ftw)
{
    (void)st;
    (void)type;
    (void)ftw;
    return remove(path);
}

void remove_folder(const char *dir)
{
    nftw(dir, remove_one, 8, FTW_DEPTH | FTW_PHYS);
}

void make_folder(char dir[64])
{
    static const char template[] = "/tmp/weir-views-XXXXXX";
    memcpy(dir, template, sizeof(template));
    assert_non_null(mkdtemp(dir));
}

static void feed_event(void *data, const struct view_event *event)
{
    struct feed *f = data;
    f->events++;
    f->verdict = event->verdict;
    if (f->on_event != NULL) {
        f->on_event(f, event);
    }
}

static void feed_start(struct feed *f)
{
    struct error err;
    int rc = views_open_detached(NULL, f->dir, f->partitions, &f->views, &err);
    if (rc != 0) {
        fail_msg("%s", err.text);
    }
    for (unsigned t = 0; t < VIEW_TOPICS; t++) {
        f->listener[t].data = f;
        f->listener[t].event = feed_event;
        views_listen(f->views, (enum view_topic)t, &f->listener[t]);
        f->next[t] = views_offset(f->views, (enum view_topic)t, 0);
    }
}

void feed_open(struct feed *f)
{
    static const uint32_t partitions[VIEW_TOPICS] = {
        [VIEW_ACCOUNTS] = 1, [VIEW_CHAT] = 1, [VIEW_LEDGER] = 1};
    feed_open_topics(f, partitions);
}

void feed_open_topics(struct feed *f, const uint32_t partitions[VIEW_TOPICS])
{
    memset(f, 0, sizeof(*f));
    memcpy(f->partitions, partitions, sizeof(f->partitions));
    f->now_ms = 1700000000000;
    make_folder(f->dir);
    feed_start(f);
}

void feed_reopen(struct feed *f)
{
    views_close(f->views, NULL, NULL);
    feed_start(f);
}

void feed_close(struct feed *f)
{
    views_close(f->views, NULL, NULL);
    remove_folder(f->dir);
}

enum verdict feed_raw(struct feed *f, enum view_topic topic, const void *value, size_t len)
{
    struct error err;
    struct batch_record r = {
        .offset = LOG_OFFSET(f->next[topic]),
        .timestamp_ms = f->now_ms,
        .key_len = -1,
        .value = value,
        .value_len = (int32_t)len,
    };
    unsigned before = f->events;
    int rc = views_feed(f->views, topic, 0, &r, 1, &err);
    if (rc != 0) {
        fail_msg("%s", err.text);
    }
    assert_int_equal(f->events, before + 1);
    f->offset = f->next[topic]++;
    return f->verdict;
}

void feed_many(struct feed *f, enum view_topic topic, struct bytes *values, unsigned n)
{
    struct batch_record *records = calloc(n, sizeof(*records));
    struct error err;
    assert_non_null(records);
    for (unsigned i = 0; i < n; i++) {
        assert_int_equal(bytes_error(&values[i]), 0);
        records[i] = (struct batch_record){.offset = LOG_OFFSET(f->next[topic]++),
                                           .timestamp_ms = f->now_ms,
                                           .key_len = -1,
                                           .value = values[i].data,
                                           .value_len = (int32_t)values[i].len};
    }
    if (views_feed(f->views, topic, 0, records, n, &err) != 0) {
        fail_msg("%s", err.text);
    }
    for (unsigned i = 0; i < n; i++) {
        bytes_close(&values[i]);
    }
    free(records);
}

static void feed_view_rules(struct feed *f, enum view_topic topic, uint32_t level, bool migrate)
{
    Weir__ViewRules m = WEIR__VIEW_RULES__INIT;
    struct bytes value;
    struct error err;
    m.level = level;
    m.migrate = migrate;
    bytes_init(&value, 64);
    message_pack(&value, &m.base);
    const struct batch_record r = {
        .offset = LOG_OFFSET(f->next[topic]++),
        .timestamp_ms = f->now_ms,
        .key = (const uint8_t *)VIEW_RULES_KEY,
        .key_len = (int32_t)strlen(VIEW_RULES_KEY),
        .value = value.data,
        .value_len = (int32_t)value.len,
    };
    int rc = views_feed(f->views, topic, 0, &r, 1, &err);
    bytes_close(&value);
    if (rc != 0) {
        fail_msg("%s", err.text);
    }
}

void feed_rules(struct feed *f, enum view_topic topic, uint32_t level)
{
    feed_view_rules(f, topic, level, false);
}

void feed_migrate(struct feed *f, enum view_topic topic)
{
    feed_view_rules(f, topic, views_rules(f->views, topic, 0), true);
}

static enum verdict feed_message(struct feed *f, enum view_topic topic, const ProtobufCMessage *m)
{
    struct bytes b;
    bytes_init(&b, 1u << 20);
    message_pack(&b, m);
    assert_int_equal(bytes_error(&b), 0);
    enum verdict v = feed_raw(f, topic, b.data, b.len);
    bytes_close(&b);
    return v;
}

enum verdict feed_accounts(struct feed *f, const Weir__AccountsRecord *m)
{
    return feed_message(f, VIEW_ACCOUNTS, &m->base);
}

enum verdict feed_chat(struct feed *f, const Weir__ChatRecord *m)
{
    return feed_message(f, VIEW_CHAT, &m->base);
}

enum verdict feed_ledger(struct feed *f, const Weir__LedgerRecord *m)
{
    return feed_message(f, VIEW_LEDGER, &m->base);
}
