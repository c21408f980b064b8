/* The deletion and the export of users and channels agree with the rows of all tables. */
#include <string.h>

#include "../../../run_until.h"
#include "../api_node.h"
#include "erasure_cases.h"
#include "nodes/api/accounts/mailboxes.h"
#include "nodes/api/ownership/owned.h"
#include "script.h"
#include "views/chat/tables.h"
#include "views/erasure/erasure.h"
#include "views/erasure/index.h"
#include "views/follows/tables.h"
#include "views/ledger/ledger.h"
#include "views/outbox.h"
#include "views/priv.h"
#include "views/schema/catalog.h"
#include "views/schema/entry.h"
#include "views/schema/print.h"

#define SCRIPT     "tests/unit/nodes/api/accounts/every_table.txt"
#define SCRIPT_MAX 65536
#define ADDRESS    "u@example.org"

static const char *const names[OWNER_KINDS] = {"ursula", "cinema"};
static const struct owned_kind *const steps[OWNER_KINDS] = {owned_by_user, owned_by_channel};

static enum owner_kind kind; /* under test */
static bool was_filled[VIEW_TOPICS][SCHEMA_TABLES_MAX];

/* The bridge gets no events. It would write them to the rooms at any time. */
__typeof__(outbox_from) __wrap_outbox_from;
int __wrap_outbox_from(struct views *views, enum view_topic topic, uint32_t partition,
                       int64_t number, Weir__ChatRecord **ret_record)
{
    (void)views;
    (void)topic;
    (void)partition;
    (void)number;
    (void)ret_record;
    return WEIR_ENOTFOUND;
}

__typeof__(ledger_entry_from) __wrap_ledger_entry_from;
int __wrap_ledger_entry_from(struct views *views, uint32_t partition, int64_t from,
                             struct ledger_entry *ret_entry)
{
    (void)views;
    (void)partition;
    (void)from;
    (void)ret_entry;
    return WEIR_ENOTFOUND;
}

/* A check returns what is wrong, or NULL. Returns the number of such tables. */
static unsigned each_table(const char *(*check)(enum view_topic topic,
                                                const struct view_table *table))
{
    const struct view_table *table = NULL;
    unsigned n_wrong = 0;
    for (enum view_topic topic = 0; topic < VIEW_TOPICS; topic++) {
        for (size_t i = 0; (table = schema_table(topic, i)) != NULL; i++) {
            const char *problem = check(topic, table);
            if (problem != NULL) {
                print_error("%s (%s): %s\n", table->name, owner_parts[kind], problem);
                n_wrong++;
            }
        }
    }
    return n_wrong;
}

/* --- Rows --- */

static bool has_part(const struct view_table *table, const char *name)
{
    for (const struct key_part *part = table->key; part->type != KEY_END; part++) {
        if (strcmp(part->name, name) == 0) {
            return true;
        }
    }
    return false;
}

static const char *check_rule(enum view_topic topic, const struct view_table *table)
{
    const struct erasure_rule *rule = erasure_rule_of(table, kind);
    bool is_in_key = has_part(table, owner_parts[kind]);
    if (is_in_key && rule->action == ERASURE_UNRELATED) {
        return "its key has a name, so it needs a rule";
    }
    if (rule->action == ERASURE_BY_RECORD &&
        protobuf_c_message_descriptor_get_field_by_name(view_ops_all[topic]->message, rule->text) ==
            NULL) {
        return "ERASED_BY names no record of its topic";
    }
    if (!erasure_indexes(table, kind, VIEW_RULES_NEWEST)) {
        return NULL;
    }
    if (!is_in_key) {
        return "the engine needs the name as a part of the key";
    }
    if (topic == VIEW_PRIVATE) {
        return "a compacted log needs a record for each erased key";
    }
    bool is_personal = kind == OWNER_USER && table->value.type != VALUE_EMPTY && !table->is_secret;
    return is_personal && table->exported_as == NULL ? "it needs exported_as" : NULL;
}

static const char *check_export(enum view_topic topic, const struct view_table *table)
{
    (void)topic;
    if (table->exported_as == NULL || erasure_indexes_any(table, VIEW_RULES_NEWEST)) {
        return NULL;
    }
    for (enum owner_kind owner = 0; owner < OWNER_KINDS; owner++) {
        for (const struct owned_kind *row = steps[owner]; row->name != NULL; row++) {
            if (strcmp(row->name, table->exported_as) == 0 &&
                (row->export != NULL || row->export_slice != NULL || row->fetch != NULL)) {
                return NULL;
            }
        }
    }
    bool is_in_profile = json_object_get(answer.json, table->exported_as) != NULL;
    return is_in_profile ? NULL : "the export has no such field";
}

static void rows__have_rules_that_can_be_followed(void **state)
{
    (void)state;
    unsigned n_wrong = 0;
    for (kind = 0; kind < OWNER_KINDS; kind++) {
        n_wrong += each_table(check_rule);
    }
    assert_int_equal(n_wrong, 0);
}

static void rows__name_fields_of_the_export(void **state)
{
    (void)state;
    kind = OWNER_USER;
    play("rules 15");
    play("accounts ursula user_create name: 'ursula', display_name: 'ursula'");
    play("private ursula shown_name text: 'U'");
    export_ursula();
    assert_int_equal(each_table(check_export), 0);
}

/* --- Filling --- */

static const char *note_filled(enum view_topic topic, const struct view_table *table)
{
    bool *filled = &was_filled[topic][schema_index(topic, table)];
    *filled = *filled || count_entries(topic, table, "") > 0;
    return NULL;
}

static void play_script(void)
{
    static char script[SCRIPT_MAX];
    FILE *file = fopen(SCRIPT, "re");
    assert_non_null(file);
    script[fread(script, 1, sizeof(script) - 1, file)] = '\0';
    (void)fclose(file);
    for (char *at = script; (at = strstr(at, "\n ")) != NULL;) {
        *at = ' ';
    }
    for (char *rest = script; rest != NULL;) {
        const char *line = strsep(&rest, "\n");
        if (line[0] != '\0' && line[0] != '#') {
            play(line);
            (void)each_table(note_filled);
        }
    }
}

static void put_address(struct api_request *req)
{
    Weir__PrivateEmail m = WEIR__PRIVATE_EMAIL__INIT;
    assert_true(api_find_user(req, names[OWNER_USER]));
    m.address = api_seal(req, ADDRESS, strlen(ADDRESS));
    m.verified = true;
    api_start_put_personal(req, &m.base);
    mailbox_start_set(req, ADDRESS, true);
    (void)api_own(req, &done, on_done);
}

static bool must_go(const struct view_table *table)
{
    const struct erasure_rule *rule = erasure_rule_of(table, kind);
    return (rule->action == ERASURE_BY_RECORD || rule->action == ERASURE_BY_ENGINE) &&
           rule->except == NULL;
}

/* Some tables are in several topics. */
static const char *check_filled(enum view_topic topic, const struct view_table *table)
{
    (void)note_filled(topic, table);
    bool is_filled = false;
    for (enum view_topic other = 0; other < VIEW_TOPICS; other++) {
        size_t i = schema_index(other, table);
        is_filled |= i < SCHEMA_TABLES_MAX && was_filled[other][i];
    }
    return is_filled ? NULL : "it stays empty; add a record to " SCRIPT;
}

static const char *check_before(enum view_topic topic, const struct view_table *table)
{
    bool has_name = count_entries(topic, table, names[kind]) > 0;
    if (has_name && erasure_rule_of(table, kind)->action == ERASURE_UNRELATED) {
        return "it has the name, but no rule";
    }
    /* Reports have names only in encrypted form. */
    if (!has_name && must_go(table) && strcmp(table->name, "private_reports") != 0) {
        return "it has nothing to erase; add a record to " SCRIPT;
    }
    return NULL;
}

static const char *check_after(enum view_topic topic, const struct view_table *table)
{
    bool may_stay = !must_go(table) && erasure_rule_of(table, kind)->action != ERASURE_UNRELATED;
    return may_stay || count_entries(topic, table, names[kind]) == 0 ? NULL : "the name is left";
}

/* The role's tasks would empty some tables, so it does not run during the script. */
static void fill_and_delete(const char *path)
{
    memset(was_filled, 0, sizeof(was_filled));
    stop_role();
    play_script();
    start_role_again();
    done = false;
    api_request_start(api_request_new(role, &api_no_route), put_address);
    RUN_UNTIL(done);
    unsigned n_wrong = each_table(check_filled) + each_table(check_before);

    if (ask("DELETE", path, "{\"channels\": true}") != 200) {
        fail_msg("%s", text("message"));
    }
    RUN_UNTIL(count_entries(VIEW_LIFECYCLE, &follows_deliveries, "") == 0);
    assert_int_equal(n_wrong + each_table(check_after), 0);
}

static void deleted_user__is_left_only_where_a_row_allows_it(void **state)
{
    (void)state;
    kind = OWNER_USER;
    fill_and_delete("/api/admin/users/ursula");
    /* The rows with exceptions: a ban of the user, one by the user, and another user's mute list */
    assert_int_equal(count_entries(VIEW_CHAT, &chat_members, "ursula"), 2);
    Weir__PrivateRecord *own = NULL;
    assert_int_equal(private_get(node.views, PRIVATE_BODY(CHATTER), "ursula", &own),
                     WEIR_ENOTFOUND);
}

static void deleted_channel__is_left_only_where_a_row_allows_it(void **state)
{
    (void)state;
    kind = OWNER_CHANNEL;
    fill_and_delete("/api/admin/trash/channels/cinema");
    assert_int_equal(count_entries(VIEW_CHAT, &chat_extras, "ursula"), 0); /* the pin */
}

/* --- Printing --- */

static int prints_text(void *text, const struct stored_key *kv)
{
    struct bytes out;
    bytes_init(&out, SIZE_MAX);
    stored_print_key(&out, kv->parts);
    stored_print_value(&out, kv);
    bool is_found = memmem(out.data, out.len, text, strlen(text)) != NULL;
    bytes_close(&out);
    return is_found;
}

static const char *check_printed(enum view_topic topic, const struct view_table *table)
{
    char secret[] = "ursula";
    const struct view_range all = {.prefix = KEY(*table)};
    int rc = views_scan_range(node.views, topic, 0, all, prints_text, secret);
    return rc == 0 ? NULL : "it prints a secret";
}

static void anonymous_tip__is_printed_without_payer_text_and_reference(void **state)
{
    (void)state;
    kind = OWNER_USER;
    play("rules 15");
    play("ledger cinema tip user: 'ursula', text: 'from ursula', anonymous: true, "
         "key: 'of-ursula', postings: [{account: 'provider:test', amount_minor: 4}, "
         "{account: 'channel:cinema', amount_minor: -4}]");
    assert_int_equal(each_table(check_printed), 0);
}

static unsigned homes_until_lag; /* 0: no index lags */

__typeof__(erasure_is_indexed) __wrap_erasure_is_indexed, __real_erasure_is_indexed;
bool __wrap_erasure_is_indexed(struct views *views)
{
    return (homes_until_lag == 0 || --homes_until_lag > 0) && __real_erasure_is_indexed(views);
}

/* It asks the home of the only partition, and then that of the channel. */
static void export__is_incomplete_if_the_index_of_any_home_is(void **state)
{
    (void)state;
    play("rules 15");
    play("migrate");
    play("accounts ursula user_create name: 'ursula', display_name: 'ursula'");
    play("accounts cinema channel_create name: 'cinema', owner: 'ursula'");
    for (unsigned home = 0; home <= 2; home++) {
        homes_until_lag = home;
        export_ursula();
        assert_int_equal(json_is_true(json_object_get(answer.json, "incomplete")), home > 0);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(rows__have_rules_that_can_be_followed),
        WITH_NODE(rows__name_fields_of_the_export),
        WITH_NODE(export__is_incomplete_if_the_index_of_any_home_is),
        WITH_NODE(deleted_user__is_left_only_where_a_row_allows_it),
        WITH_NODE(deleted_channel__is_left_only_where_a_row_allows_it),
        WITH_NODE(anonymous_tip__is_printed_without_payer_text_and_reference),
    };
    return cmocka_run_group_tests(tests, NULL, NULL) + run_erasure_cases();
}
