/* Every type of record has a row in the tables of what users own. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "nodes/api/accounts/owned.h"
#include "views/fold.h"

static const struct owned_kind *const tables[] = {owned_by_user, owned_by_channel};
#define N_TABLES (sizeof(tables) / sizeof(tables[0]))

static bool names(const char *records, const char *record)
{
    char list[1024], word[80];
    (void)snprintf(list, sizeof(list), " %s ", records);
    (void)snprintf(word, sizeof(word), " %s ", record);
    return strstr(list, word) != NULL;
}

static bool has_row(const char *record)
{
    bool found = names(owned_by_nobody, record);
    for (size_t i = 0; i < N_TABLES; i++) {
        for (const struct owned_kind *row = tables[i]; row->name != NULL; row++) {
            found |= names(row->records, record);
        }
    }
    return found;
}

static void every_type_of_record__has_a_row(void **state)
{
    const struct view_ops *const views[] = {&accounts_view, &lifecycle_view, &chat_view,
                                            &ledger_view, &private_view};
    (void)state;
    assert_int_equal(sizeof(views) / sizeof(views[0]), VIEW_TOPICS);
    for (unsigned v = 0; v < VIEW_TOPICS; v++) {
        for (unsigned i = 0; i < views[v]->n_types; i++) {
            char record[64];
            const char *body =
                protobuf_c_message_descriptor_get_field(views[v]->message, views[v]->types[i].body)
                    ->name;
            (void)snprintf(record, sizeof(record), "%s/%s", view_topic_names[views[v]->topic],
                           body);
            if (!has_row(record)) {
                fail_msg("%s has no row in nodes/api/accounts/owned_*.c", record);
            }
        }
    }
}

static void every_row__is_exported_and_erased_or_says_why_not(void **state)
{
    (void)state;
    for (size_t i = 0; i < N_TABLES; i++) {
        for (const struct owned_kind *row = tables[i]; row->name != NULL; row++) {
            bool is_exported =
                row->export != NULL || row->export_slice != NULL || row->fetch != NULL;
            bool is_erased = row->erase != NULL || row->personal != 0;
            if ((!is_exported || !is_erased) && row->exception == NULL) {
                fail_msg("%s", row->name);
            }
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_type_of_record__has_a_row),
        cmocka_unit_test(every_row__is_exported_and_erased_or_says_why_not),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
