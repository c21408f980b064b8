#include "script.h"

#include <inttypes.h>
#include <string.h>

#include "../../../run_until.h"
#include "../../../views/fake_log.h"
#include "../api_node.h"
#include "nodes/runtime/legacy/routes.h"
#include "views/accounts/accounts.h"
#include "views/migrate.h"
#include "views/rules.h"
#include "views/schema/entry.h"

#define WORD_SIZE 64

struct line {
    enum view_topic topic;
    char name[WORD_SIZE], type[WORD_SIZE];
    const char *fields;
    unsigned long repetition;
};

static int64_t last_offset, marked_offset;
static enum verdict last_verdict;

static void on_folded(struct view_submit *submit, int status, enum verdict verdict)
{
    assert_int_equal(status, 0);
    last_offset = submit->offset;
    last_verdict = verdict;
    done = true;
}

static enum verdict await_verdict(int rc)
{
    assert_int_equal(rc, 0);
    done = false;
    RUN_UNTIL(done);
    return last_verdict;
}

enum verdict submit_rules(enum view_topic topic, const void *value, size_t len)
{
    struct view_submit submit = {0};
    return await_verdict(views_submit_rules(node.views, topic, 0, value, len, &submit, on_folded));
}

/* --- Records --- */

static json_t *parse_fields(const struct line *line)
{
    struct bytes text = {.max = SIZE_MAX};
    struct account_user user = {0};
    bytes_put_u8(&text, '{');
    for (const char *at = line->fields; *at != '\0'; at++) {
        size_t word = strspn(at, "abcdefghijklmnopqrstuvwxyz_");
        if (word > 0 && strncmp(at + word, ": ", 2) == 0) {
            bytes_printf(&text, "\"%.*s\"", (int)word, at);
            at += word - 1;
        } else if (*at == '@') {
            bytes_printf(&text, "%" PRId64, marked_offset);
        } else if (*at == '%') {
            bytes_printf(&text, "%lu", line->repetition);
        } else if (*at == '$') {
            assert_int_equal(accounts_user(node.views, line->name, &user), 0);
            bytes_printf(&text, "%" PRId64, user.created_ms);
        } else {
            bytes_put_u8(&text, (uint8_t)(*at == '\'' ? '"' : *at));
        }
    }
    bytes_put_u8(&text, '}');
    json_t *fields = json_loadb((const char *)text.data, text.len, JSON_ALLOW_NUL, NULL);
    bytes_close(&text);
    return fields;
}

/* The ledger has some fields beside its body. */
static enum verdict submit_line(const struct line *line)
{
    const ProtobufCMessageDescriptor *type = view_ops_all[line->topic]->message;
    struct bytes packed = {.max = SIZE_MAX};
    struct view_submit submit = {0};
    json_t *body = parse_fields(line);
    json_t *record =
        json_pack("{s:o, s:O*, s:O*}", line->type, body, "idempotency_key",
                  json_object_get(body, "key"), "postings", json_object_get(body, "postings"));
    if (legacy_pack_json(type, record, &packed) != 0) {
        fail_msg("malformed: %s", line->fields);
    }
    ProtobufCMessage *m = protobuf_c_message_unpack(type, NULL, packed.len, packed.data);
    assert_non_null(m);
    int rc = views_submit_message(node.views, line->topic, line->name, m, &submit, on_folded);
    protobuf_c_message_free_unpacked(m, NULL);
    bytes_close(&packed);
    return await_verdict(rc);
}

enum verdict try_record(const char *line)
{
    struct line parsed = {0};
    char topic[WORD_SIZE];
    int used = 0;
    assert_int_equal(sscanf(line, "%63s %63s %63s%n", topic, parsed.name, parsed.type, &used), 3);
    parsed.fields = line + used;
    size_t len = strcspn(topic, "*");
    unsigned long count = topic[len] == '*' ? strtoul(topic + len + 1, NULL, 10) : 1;
    while (strncmp(topic, view_topic_names[parsed.topic], len) != 0) {
        parsed.topic++;
        assert_true(parsed.topic < VIEW_TOPICS);
    }
    enum verdict verdict = VERDICT_OK;
    fake_log.same_time = count > 1; /* only a busy room has blocks */
    for (; verdict == VERDICT_OK && parsed.repetition < count; parsed.repetition++) {
        verdict = submit_line(&parsed);
    }
    fake_log.same_time = false;
    return verdict;
}

/* --- Other lines --- */

static void raise_rules(uint32_t level)
{
    for (enum view_topic topic = 0; topic < VIEW_TOPICS; topic++) {
        fake_log_rules(view_topic_names[topic], level);
        RUN_UNTIL(views_rules(node.views, topic, 0) == level);
    }
}

static void migrate(void)
{
    static const uint8_t step[] = {0x18, 1};
    for (enum view_topic topic = 0; topic < VIEW_TOPICS; topic++) {
        while (views_migrating(node.views, topic, 0)) {
            assert_int_equal(submit_rules(topic, step, sizeof(step)), VERDICT_OK);
        }
    }
}

void play(const char *line)
{
    if (strncmp(line, "rules ", strlen("rules ")) == 0) {
        raise_rules((uint32_t)strtoul(line + strlen("rules "), NULL, 10));
    } else if (strcmp(line, "migrate") == 0) {
        migrate();
    } else if (strcmp(line, "mark") == 0) {
        marked_offset = last_offset;
    } else if (try_record(line) != VERDICT_OK) {
        fail_msg("%s: %s", verdict_name(last_verdict), line);
    }
}

/* --- Searching --- */

struct search {
    const char *text;
    unsigned n_found;
};

static int search_entry(void *data, const struct stored_key *kv)
{
    struct search *s = data;
    struct key_bytes key;
    size_t len = strlen(s->text);
    assert_true(key_encode(kv->parts, &key));
    s->n_found += memmem(key.data, key.len, s->text, len) != NULL ||
                  (kv->value_len > 0 && memmem(kv->value, kv->value_len, s->text, len) != NULL);
    return 0;
}

unsigned count_entries(enum view_topic topic, const struct view_table *table, const char *text)
{
    struct search s = {.text = text};
    const struct view_range all = {.prefix = KEY(*table)};
    assert_int_equal(views_scan_range(node.views, topic, 0, all, search_entry, &s), 0);
    return s.n_found;
}
