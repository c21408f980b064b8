/* Folds records of every type, and compares their events with tests/golden/events. Whatever must
 * not be published has "secret" in its value. */
#include "../../../views/feed.h"

#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "nodes/maintenance/events/json.h"
#include "proto/rules.pb-c.h"
#include "views/priv.h"
#include "views/record.h"

#define GOLDEN    "tests/golden/events/%s.jsonl"
#define REFERENCE "docs/reference/events.md"
#define LIST_MAX  4
#define BODY_MAX  512
#define START_MS  1700000000000

struct site {
    char dir[64];
    struct views *views;
    struct view_listener listeners[EVENT_SOURCES];
    struct views *current; /* NULL: `views` */
    enum verdict verdict;
    bool gave_event[BODY_MAX];
    struct bytes json, lines;
};
static struct site site;

/* --- Records from text --- */

static void set_value(const ProtobufCFieldDescriptor *field, void *at, char *value)
{
    int64_t wide = strtoll(value, NULL, 0);
    uint32_t narrow = (uint32_t)wide;
    if (field->type == PROTOBUF_C_TYPE_STRING) {
        memcpy(at, (const void *)&value, sizeof(value));
    } else if (field->type == PROTOBUF_C_TYPE_UINT32 || field->type == PROTOBUF_C_TYPE_BOOL) {
        memcpy(at, &narrow, sizeof(narrow));
    } else {
        memcpy(at, &wide, sizeof(wide));
    }
}

struct draft {
    union record_body record, body;
    char *list[LIST_MAX]; /* of its one repeated field */
    Weir__Posting postings[LIST_MAX], *posted[LIST_MAX];
    size_t n_list, n_postings;
};

/* NAME=VALUE is a field of the body, or else of the record. +ACCOUNT=AMOUNT is a posting. */
static void set_field(struct draft *d, const char *name, char *value)
{
    ProtobufCMessage *m = &d->body.base;
    if (name[0] == '+') {
        Weir__LedgerRecord *r = (Weir__LedgerRecord *)&d->record;
        Weir__Posting *p = d->posted[d->n_postings] = &d->postings[d->n_postings];
        weir__posting__init(p);
        p->account = message_text(name + 1);
        p->amount_minor = strtoll(value, NULL, 10);
        r->postings = d->posted;
        r->n_postings = ++d->n_postings;
        return;
    }
    if (protobuf_c_message_descriptor_get_field_by_name(m->descriptor, name) == NULL) {
        m = &d->record.base;
    }
    const ProtobufCFieldDescriptor *field =
        protobuf_c_message_descriptor_get_field_by_name(m->descriptor, name);
    assert_non_null(field);
    if (field->label != PROTOBUF_C_LABEL_REPEATED) {
        set_value(field, (char *)m + field->offset, value);
        return;
    }
    char **list = d->list;
    d->list[d->n_list++] = value;
    memcpy((char *)m + field->offset, (const void *)&list, sizeof(list));
    memcpy((char *)m + field->quantifier_offset, &d->n_list, sizeof(size_t));
}

static void feed(struct site *s, enum view_topic topic, const char *key, const struct bytes *value)
{
    int64_t offset = views_offset(s->views, topic, 0);
    const struct batch_record record = {.offset = LOG_OFFSET(offset),
                                        .timestamp_ms = START_MS + offset * 2000,
                                        .key = (const uint8_t *)key,
                                        .key_len = (int32_t)strlen(key),
                                        .value = value->data,
                                        .value_len = (int32_t)value->len};
    assert_int_equal(views_feed(s->views, topic, 0, &record, 1, NULL), 0);
}

/* "BODY|NAME=VALUE|...", for the channel `mara`. */
static void pack(const struct event_source *source, const char *text, struct bytes *out)
{
    struct draft d = {0};
    char *copy = strdup(text);
    char *rest = copy;
    const ProtobufCFieldDescriptor *body =
        protobuf_c_message_descriptor_get_field_by_name(source->message, strsep(&rest, "|"));
    assert_non_null(body);
    protobuf_c_message_init(source->message, &d.record);
    message_set_text(&d.record.base, source->key, message_text("mara"));
    record_set_body(&d.record.base, record_body_init(&d.body, source->view, body->id));
    while (rest != NULL) {
        char *value = strsep(&rest, "|");
        const char *name = strsep(&value, "=");
        set_field(&d, name, value);
    }
    bytes_init(out, RECORD_BYTES_MAX);
    message_pack(out, &d.record.base);
    free(copy);
}

/* A text that begins with '!' must be rejected. */
static void fold(struct site *s, const struct event_source *source, const char *text)
{
    struct bytes value;
    bool is_rejected = text[0] == '!';
    pack(source, text + is_rejected, &value);
    feed(s, source->view, "mara", &value);
    bytes_close(&value);
    if ((s->verdict != VERDICT_OK) != is_rejected) {
        fail_msg("%s: %s", text, verdict_name(s->verdict));
    }
}

/* --- A site --- */

static void on_event(void *data, const struct view_event *event)
{
    struct site *s = data;
    const struct event_source *source = event_sources[0];
    const struct event_input in = {event, s->views, s->current != NULL ? s->current : s->views};
    const void *body = NULL;
    for (unsigned i = 0; i < EVENT_SOURCES; i++) {
        source = event_sources[i]->view == event->topic ? event_sources[i] : source;
    }
    s->verdict = event->verdict;
    const char *key = event_json(&s->json, source, &in);
    if (key != NULL) {
        assert_string_equal(key, "mara");
        json_t *parsed =
            json_loadb((const char *)s->json.data, s->json.len, JSON_REJECT_DUPLICATES, NULL);
        assert_non_null(parsed);
        json_decref(parsed);
        s->gave_event[record_case(event->record, &body)] = true;
        bytes_printf(&s->lines, "%.*s\n", (int)s->json.len, s->json.data);
    }
}

static void site_open(struct site *s)
{
    static const uint32_t partitions[VIEW_TOPICS] = {
        [VIEW_ACCOUNTS] = 1, [VIEW_LIFECYCLE] = 1, [VIEW_CHAT] = 1, [VIEW_LEDGER] = 1};
    Weir__ViewRules rules = WEIR__VIEW_RULES__INIT;
    struct bytes value;
    *s = (struct site){0};
    make_folder(s->dir);
    bytes_init(&s->json, EVENT_BYTES_MAX);
    bytes_init(&s->lines, SIZE_MAX);
    assert_int_equal(views_open_detached(NULL, s->dir, partitions, &s->views, NULL), 0);
    rules.level = VIEW_RULES_NEWEST;
    bytes_init(&value, RECORD_BYTES_MAX);
    message_pack(&value, &rules.base);
    feed(s, VIEW_ACCOUNTS, VIEW_RULES_KEY, &value);
    for (unsigned i = 0; i < EVENT_SOURCES; i++) {
        feed(s, event_sources[i]->view, VIEW_RULES_KEY, &value);
        s->listeners[i] = (struct view_listener){.data = s, .event = on_event};
        views_listen(s->views, event_sources[i]->view, &s->listeners[i]);
    }
    bytes_close(&value);
}

static void site_close(struct site *s)
{
    views_close(s->views, NULL, NULL);
    remove_folder(s->dir);
    bytes_close(&s->json);
    bytes_close(&s->lines);
}

static int setup(void **state)
{
    (void)state;
    site_open(&site);
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    site_close(&site);
    return 0;
}

static const char *lines_of(struct site *s)
{
    bytes_put_u8(&s->lines, 0);
    s->lines.len--;
    return (const char *)s->lines.data;
}

static const char *read_text(const char *path)
{
    static char text[65536];
    FILE *file = fopen(path, "r");
    assert_non_null(file);
    text[fread(text, 1, sizeof(text) - 1, file)] = '\0';
    (void)fclose(file);
    return text;
}

/* Each name in quotes before a colon is a member, and must be in the reference; so must types. */
static void check_reference(const char *lines)
{
    const char *reference = read_text(REFERENCE);
    for (const char *at = strchr(lines, '"'); at != NULL; at = strchr(at + 1, '"')) {
        char word[64] = "`";
        size_t len = strspn(at + 1, "abcdefghijklmnopqrstuvwxyz_");
        bool is_member = strncmp(at + 1 + len, "\":", 2) == 0;
        bool is_type = at - lines >= 7 && strncmp(at - 7, "\"type\":", 7) == 0;
        (void)snprintf(word, sizeof(word), "`%.*s`", (int)len, at + 1);
        if (len > 0 && (is_member || is_type) && strstr(reference, word) == NULL) {
            fail_msg("%s is not in " REFERENCE, word);
        }
    }
}

static void check_story(const struct event_source *source, const char *const *records)
{
    char path[128];
    for (; *records != NULL; records++) {
        fold(&site, source, *records);
    }
    const struct view_ops *ops = view_ops_all[source->view];
    for (unsigned i = 0; i < ops->n_types; i++) {
        const struct record_type *type = &ops->types[i];
        if (site.gave_event[type->body] != (type->event != EVENT_NONE)) {
            fail_msg("%s: no event of record type %u", source->topic, type->body);
        }
    }
    const char *lines = lines_of(&site);
    (void)snprintf(path, sizeof(path), GOLDEN, view_topic_names[source->view]);
    if (strcmp(lines, read_text(path)) != 0) {
        (void)fputs(lines, stderr);
        fail_msg("these events differ from %s", path);
    }
    assert_null(strstr(lines, "secret"));
    check_reference(lines);
}

/* --- Tests --- */

static void event_types__match_the_rows_of_records(void **state)
{
    (void)state;
    const struct event_source *sources[VIEW_TOPICS] = {0};
    for (unsigned i = 0; i < EVENT_SOURCES; i++) {
        sources[event_sources[i]->view] = event_sources[i];
    }
    for (enum view_topic t = 0; t < VIEW_TOPICS; t++) {
        const struct view_ops *ops = view_ops_all[t];
        for (const struct record_type *row = ops->types; row < ops->types + ops->n_types; row++) {
            bool is_described = sources[t] != NULL && event_type_of(sources[t], row->body) != NULL;
            if (is_described != (row->event == EVENT_OWN || row->event == EVENT_SHOWN)) {
                fail_msg("%s/%s: its row disagrees with nodes/maintenance/events",
                         view_topic_names[t],
                         protobuf_c_message_descriptor_get_field(ops->message, row->body)->name);
            }
            if (row->event == EVENT_SHOWN || row->event == EVENT_INDIRECT) {
                assert_true(sources[t] != NULL && sources[t]->shown != NULL);
            }
        }
    }
}

/* The offset of each record is its place in the list, from 1. */
static void chat__has_what_the_room_saw(void **state)
{
    static const char *const records[] = {
        "message|user=mara|display_name=Mara|text=\"hi\" \\ \xf0\x9f\x91\x8b|nonce=a|role=owner",
        ("message|user=bob|text=Kappa|nonce=b|color=#ff0000|style=action|emotes=Kappa|reply_to=1"
         "|reply_user=mara|follows_ms=5|digest=7"),
        "!message|user=bob|text=secret repeat|nonce=b",
        "message|user=eve|text=secret held|hold=filter|hold_detail=secret",
        "review|target=4|by=mara",
        "message|user=eve|text=allowed|hold=address|hold_detail=secret",
        "review|target=6|allow=1|by=mara",
        "pin|target=2|by=mara",
        "delete|offset=2|by=mara",
        "restore|offset=2|by=mara",
        "ban|user=eve|by=mod|reason=secret|seconds=600",
        "!message|user=eve|text=secret banned",
        "undo|moderator=mod|target=11|by=mara",
        "ban|user=eve|by=mara",
        "unban|user=eve|by=mara",
        "slow|seconds=1|by=mara",
        "set|setting=1|value=0|by=mara",
        "filter|pattern=secret|action=block|by=mara",
        "ban_list|channel=secret|on=1|by=mara",
        "emote|name=wave|tier=1",
        "contest|kind=poll|title=Tea?|options=yes|options=no|seconds=600|by=mara",
        "vote|id=21|user=secret|option=1",
        "tally|id=21",
        "decide|id=21|status=closed|by=mara",
        "watch|user=secret",
        "raid|channel=ben|viewers=3|by=mara",
        "copy|number=1|kind=follow|user=bob",
        "copy|number=2|kind=follow|user=secret|hidden=1",
        "copy|number=3|kind=title|title=Chess|category=Games",
        "copy|number=4|kind=stream_start|broadcast=00000000000000ab",
        "copy|number=5|kind=stream_end|broadcast=00000000000000ab",
        "copy|number=6|kind=raided|channel=ben|viewers=9",
        "copy|number=7|kind=secret",
        ("notice|source_topic=ledger|source_offset=1|kind=sub|user=bob|tier=2|months=3|gift=1"
         "|by=eve|count=2|index=1|expires_ms=1800000000000|text=eve gave bob a month"),
        "notice|source_topic=ledger|source_offset=2|kind=tip|user=bob|text=secret|hidden=1",
        "notice|source_topic=ledger|source_offset=3|kind=tip|user=mara|text=Somebody tipped",
        "message|user=bob|text=with a badge",
        "purge|user=bob|by=mara",
        "purge|by=mara",
        "erase_user|user=eve",
        "erase|by=secret",
        NULL,
    };
    (void)state;
    check_story(&chat_events, records);
}

#define PART_RECORD                                                                                \
    "part_committed|worker_epoch=2|duration_us=10000000|size=9|independent=1|last=1|nodes=secret"  \
    "|object=00000000000000ab/secret|"

static void lifecycle__has_broadcasts_and_their_removal(void **state)
{
    static const char *const records[] = {
        "session_claim|node=secret|broadcast_id=0xab|encoder=secret",
        "transcode_assign|session_epoch=1|node=secret",
        "rendition_start|worker_epoch=2|name=source|codecs=avc1.64001f|width=1280|height=720"
        "|frame_rate_milli=30000|bandwidth=3000000|init_object=00000000000000ab/secret|init_size=9"
        "|init_nodes=secret|part_target_ms=500|target_duration_ms=10000",
        PART_RECORD "msn=0",
        PART_RECORD "msn=1|start_us=10000000",
        PART_RECORD "msn=2|start_us=20000000",
        "broadcast_info|broadcast_id=0xab|title=Chess|category=Games|viewers=2|peak_viewers=3"
        "|views=4",
        "session_claim|node=secret|broadcast_id=0xab",
        "!broadcast_end|session_epoch=1|reason=secret",
        "broadcast_end|session_epoch=8|reason=unpublished",
        "clip_create|id=0xc1|broadcast_id=0xab|to_ms=10000|title=Mate|by=bob",
        "clip_delete|id=0xc1|by=secret",
        "broadcast_cut|broadcast_id=0xab|from_ms=10000|to_ms=20000|by=secret",
        "broadcast_trash|broadcast_id=0xab|keep_ms=60000|by=secret",
        "broadcast_trash|broadcast_id=0xab|restore=1|by=secret",
        "broadcast_delete|broadcast_id=0xab|by=secret",
        "session_claim|node=secret|broadcast_id=0xac",
        "transcode_assign|session_epoch=17|node=secret",
        "rendition_start|worker_epoch=18|name=source|init_object=00000000000000ac/secret"
        "|init_size=9|init_nodes=secret|part_target_ms=500|target_duration_ms=10000",
        PART_RECORD "worker_epoch=18",
        "broadcast_divide|worker_epoch=18|broadcast_id=0xad",
        "broadcast_end|session_epoch=17|reason=unpublished",
        NULL,
    };
    (void)state;
    check_story(&lifecycle_events, records);
}

#define PAID(n)     "|+provider:secret=" #n "0|+channel:mara=-" #n "0"
#define RETURNED(n) "|+provider:secret=-" #n "0|+channel:mara=" #n "0"

static void ledger__names_no_provider_and_no_anonymous_giver(void **state)
{
    static const char *const records[] = {
        "grant|idempotency_key=secret1|user=bob|tier=1|months=1" PAID(50),
        "!grant|idempotency_key=secret1|user=secret|tier=1|months=1" PAID(50),
        "payment|idempotency_key=secret3|user=eve|tier=2|months=1|plan=stripe:secret"
        "|until_ms=1800000000000|version=1" PAID(90),
        "plan|idempotency_key=secret4|id=stripe:secret|user=eve|tier=2|version=2|renews=1",
        "payment|idempotency_key=secret5|user=ben|by=bob|tier=1|months=1" PAID(50),
        "payment|idempotency_key=secret6|user=ann|by=secret|anonymous=1|tier=1|months=1" PAID(50),
        "refund|idempotency_key=secret7|of=secret6|by=secret|reason=secret" RETURNED(50),
        "reversal|idempotency_key=secret8|of=secret7" PAID(50),
        "tip|idempotency_key=secret9|user=bob|text=secret|currency=eur" PAID(20),
        "tip|idempotency_key=secret10|user=secret|anonymous=1" PAID(30),
        "partial_refund|idempotency_key=secret11|of=secret10|total_minor=100" RETURNED(10),
        "refund|idempotency_key=secret12|of=secret10" RETURNED(20),
        "goal|idempotency_key=secret13|title=A camera|amount_minor=90000|by=secret",
        "payout|idempotency_key=secret14|reference=secret|by=secret|+channel:mara=1000"
        "|+payouts=-1000",
        "handover|idempotency_key=secret15|owner=secret|+channel:mara=1400"
        "|+former:mara:secret=-1400",
        "subscription_reset|idempotency_key=secret16|user=bob",
        NULL,
    };
    (void)state;
    check_story(&ledger_events, records);
}

static void text_that_the_fold_does_not_check__is_valid_utf8(void **state)
{
    (void)state;
    fold(&site, &chat_events,
         "message|user=bob|text=\xc3\xa4|color=\xff\xc3|style=\x01\n\xed\xa0\x80|role=\"\xf0\x9f");
    assert_non_null(strstr(lines_of(&site), "\"text\":\"\xc3\xa4\""));
    assert_non_null(strstr(lines_of(&site), "\"color\":\"??\",\"style\":\"\\u0001\\u000a???\""));
}

static void late_event__lacks_text_that_was_removed_since(void **state)
{
    static const char *const records[] = {
        "message|user=bob|text=secret", "erase|by=mara",           "message|user=bob|text=stays",
        "message|user=bob|text=secret", "delete|offset=4|by=mara",
    };
    const size_t n = sizeof(records) / sizeof(records[0]);
    struct site late;
    (void)state;
    site_open(&late);
    late.current = site.views;
    for (size_t i = 0; i < 2 * n; i++) {
        fold(i < n ? &site : &late, &chat_events, records[i % n]);
    }
    assert_non_null(strstr(lines_of(&site), "secret"));
    assert_null(strstr(lines_of(&late), "secret"));
    assert_non_null(strstr(lines_of(&late), "stays"));
    assert_non_null(strstr(lines_of(&late), "\"target\":4,\"user\":\"bob\""));
    site_close(&late);
}

static bool is_possible(const struct event_source *source, const char *text)
{
    struct bytes value;
    pack(source, text, &value);
    const struct batch_record record = {.value = value.data, .value_len = (int32_t)value.len};
    bool result = event_is_possible(source, &record);
    bytes_close(&value);
    return result;
}

static void record__shows_by_its_type_that_it_has_no_event(void **state)
{
    (void)state;
    assert_true(is_possible(&chat_events, "review|target=1"));
    assert_false(is_possible(&chat_events, "watch|user=bob"));
    assert_true(is_possible(&lifecycle_events, "broadcast_end|session_epoch=1"));
    assert_false(is_possible(&lifecycle_events, PART_RECORD "msn=0"));
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(event_types__match_the_rows_of_records),
        TEST(chat__has_what_the_room_saw),
        TEST(lifecycle__has_broadcasts_and_their_removal),
        TEST(ledger__names_no_provider_and_no_anonymous_giver),
        TEST(text_that_the_fold_does_not_check__is_valid_utf8),
        TEST(late_event__lacks_text_that_was_removed_since),
        cmocka_unit_test(record__shows_by_its_type_that_it_has_no_event),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
