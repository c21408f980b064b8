/* Any bytes as records of one view (FUZZ_TOPIC), each after le16 length and le16 milliseconds since
 * the previous one. Nothing may crash, the stored state can be read back, and a view fed record by
 * record ends with the same bytes as one fed everything at once. */
#include <ftw.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/bytes.h"
#include "event_check.h"
#include "views/accounts/accounts.h"
#include "views/accounts/pictures.h"
#include "views/chat/settings.h"
#include "views/ledger/ledger.h"
#include "views/schema/catalog.h"
#include "views/schema/print.h"

#define RECORDS_MAX 256

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static struct views *one, *all;
static struct event_check events;
static char dirs[2][40] = {"/tmp/weir-fuzz-views-XXXXXX", "/tmp/weir-fuzz-views-XXXXXX"};
static int64_t now_ms = 1700000000000;

static int remove_one(const char *path, const struct stat *st, int type, struct FTW *ftw)
{
    (void)st;
    (void)type;
    (void)ftw;
    return remove(path);
}

static void finish(void)
{
    views_close(one, NULL, NULL);
    views_close(all, NULL, NULL);
    (void)nftw(dirs[0], remove_one, 8, FTW_DEPTH | FTW_PHYS);
    (void)nftw(dirs[1], remove_one, 8, FTW_DEPTH | FTW_PHYS);
}

static void start(void)
{
    static const uint32_t partitions[VIEW_TOPICS] = {[FUZZ_TOPIC] = 1};
    struct error err;
    if (mkdtemp(dirs[0]) == NULL || mkdtemp(dirs[1]) == NULL ||
        views_open_detached(NULL, dirs[0], partitions, &one, &err) != 0 ||
        views_open_detached(NULL, dirs[1], partitions, &all, &err) != 0) {
        abort();
    }
    picture_refs_enable(one);
    picture_refs_enable(all);
#ifdef FUZZ_LEVEL
    const uint8_t level[] = {8, FUZZ_LEVEL};
    const struct batch_record rules = {.key = (const uint8_t *)VIEW_RULES_KEY,
                                       .key_len = sizeof(VIEW_RULES_KEY) - 1,
                                       .value = level,
                                       .value_len = sizeof(level)};
    if (views_feed(one, FUZZ_TOPIC, 0, &rules, 1, &err) != 0 ||
        views_feed(all, FUZZ_TOPIC, 0, &rules, 1, &err) != 0) {
        abort();
    }
#endif
    event_check_start(&events, one, FUZZ_TOPIC);
    (void)atexit(finish);
}

/* A ViewRules with only that field. At odd times, these bytes are a record of the topic. */
static bool is_erasure(const struct batch_record *r)
{
    return r->timestamp_ms % 2 == 0 && r->value_len >= 2 && r->value_len < 128 &&
           r->value[0] == 0x22 && r->value[1] == r->value_len - 2;
}

static unsigned cut(const uint8_t *data, size_t size, struct batch_record *records)
{
    struct cursor c;
    unsigned n = 0;
    int64_t offset = views_offset(one, FUZZ_TOPIC, 0);
    cursor_init(&c, data, size);
    while (n < RECORDS_MAX && cursor_left(&c) >= 4) {
        size_t len = cursor_le16(&c);
        now_ms += cursor_le16(&c);
        len = len < cursor_left(&c) ? len : cursor_left(&c);
        records[n] = (struct batch_record){.offset = LOG_OFFSET(offset + n),
                                           .timestamp_ms = now_ms,
                                           .key_len = -1,
                                           .value = cursor_take(&c, len),
                                           .value_len = (int32_t)len};
        if (is_erasure(&records[n])) {
            records[n].key = (const uint8_t *)VIEW_RULES_KEY;
            records[n].key_len = sizeof(VIEW_RULES_KEY) - 1;
        }
        n++;
    }
    return n;
}

static void must(int rc)
{
    if (rc != 0) {
        abort();
    }
}

static int see_item(void *data, const struct chat_item *item)
{
    (void)data;
    return item->record == NULL;
}

static int see_user(void *data, const struct account_user *user)
{
    (void)data;
    return !name_valid(user->name);
}

static int see_channel(void *data, const struct account_channel *channel)
{
    (void)data;
    return !name_valid(channel->name);
}

static int see_private(void *data, const Weir__PrivateRecord *record)
{
    Weir__PrivateRecord *found = NULL;
    (void)data;
    must(private_get(one, record->body_case, record->name, &found));
    int rc = found->body_case != record->body_case || strcmp(found->name, record->name) != 0;
    weir__private_record__free_unpacked(found, NULL);
    return rc;
}

static int see_picture(void *data, const Weir__PrivateRecord *record)
{
    struct picture_ref ref;
    (void)data;
    must(picture_ref_get(one, record->body_case, record->name, &ref));
    return ref.size == 0 || ref.offset >= views_offset(one, VIEW_PRIVATE, 0);
}

static void read_back(void)
{
    uint64_t entries = 0;
    uint32_t settings[CHAT_SETTINGS] = {0};
    Weir__ChatMessage message = WEIR__CHAT_MESSAGE__INIT;
    struct chat_forecast forecast;
    char user[] = "alice";
    struct error err;
    if (FUZZ_TOPIC == VIEW_ACCOUNTS) {
        must(accounts_users_after(one, "", see_user, NULL));
        must(accounts_channels(one, see_channel, NULL));
    } else if (FUZZ_TOPIC == VIEW_CHAT) {
        must(chat_before(one, "demo", INT64_MAX, 50, see_item, NULL));
        must(chat_settings(one, "demo", settings));
        message.user = user;
        must(chat_forecast(one, "demo", &message, now_ms, true, &forecast));
        must(settings[CHAT_SLOW] > CHAT_SLOW_SECONDS_MAX ||
             (forecast.verdict == VERDICT_SLOW &&
              forecast.detail > (int64_t)settings[CHAT_SLOW] * 1000));
    } else if (FUZZ_TOPIC == VIEW_PRIVATE) {
        must(private_each(one, WEIR__PRIVATE_RECORD__BODY_PASSWORD, see_private, NULL));
        must(private_each(one, WEIR__PRIVATE_RECORD__BODY_MAIL, see_private, NULL));
        must(private_each(one, PRIVATE_BODY(PICTURE), see_picture, NULL));
        must(private_each(one, PRIVATE_BODY(ARTWORK), see_picture, NULL));
        must(private_each(one, PRIVATE_BODY(EMOTE), see_picture, NULL));
    } else {
        must(ledger_recompute(one, 0, &entries, &err));
    }
}

/* Bytes that are a key of some table can be printed, and encode to themselves. */
static void check_as_key(const uint8_t *data, size_t size)
{
    for (enum view_topic topic = 0; topic < VIEW_TOPICS; topic++) {
        struct decoded_key decoded;
        struct key_bytes again;
        struct bytes text;
        if (!schema_decode(topic, data, size, &decoded)) {
            continue;
        }
        must(!key_encode(&decoded.key, &again) || again.len != size);
        must(memcmp(again.data, data, size));
        bytes_init(&text, UINT16_MAX);
        stored_print_key(&text, &decoded.key);
        bytes_close(&text);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static struct batch_record records[RECORDS_MAX];
    uint8_t hash[2][32];
    struct error err;
    if (one == NULL) {
        start();
    }
    unsigned n = cut(data, size, records);
    for (unsigned i = 0; i < n; i++) {
        check_as_key(records[i].value, (size_t)records[i].value_len);
        must(views_feed(one, FUZZ_TOPIC, 0, &records[i], 1, &err));
    }
    must(views_feed(all, FUZZ_TOPIC, 0, records, n, &err));
    /* The whole state is compared only sometimes: it grows from input to input. */
    if (n > 0 && views_offset(one, FUZZ_TOPIC, 0) % 64 == 0) {
        must(views_hash(one, FUZZ_TOPIC, 0, hash[0], &err));
        must(views_hash(all, FUZZ_TOPIC, 0, hash[1], &err));
        must(memcmp(hash[0], hash[1], 32));
        read_back();
    }
    return 0;
}
