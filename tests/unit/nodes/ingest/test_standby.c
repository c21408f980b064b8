/* Ranks of sessions, and when a waiting one takes the channel. */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "nodes/ingest/standby.h"
#include "proto/calls/media.pb-c.h"

enum { HELD = 1, GONE };

static call_cb on_reply;
static struct config config = {.nodes = {{.name = "n1"}}, .n_nodes = 1, .media_part_ms = 500};

__typeof__(call_node) __wrap_call_node;
int __wrap_call_node(const struct node *node, const struct config_node *to,
                     const ProtobufCMessage *request, call_cb cb, void *data, struct call **handle)
{
    (void)node;
    (void)request;
    (void)to;
    *handle = data;
    on_reply = cb;
    return 0;
}

/* `status`: HELD, GONE or an error. */
static void answer(struct standby *w, int status)
{
    const Weir__StandbyReply reply = {.is_held = status == HELD};
    w->call = NULL;
    on_reply(w, status < 0 ? status : 0, &reply);
}

/* Ticks until a backup claims the channel; -1: never. */
static int ticks_until_turn(enum rank holder, int status, bool parts)
{
    const struct node node = {.config = &config};
    struct lifecycle_channel c = {
        .name = "alice", .session_node = "n1", .session_epoch = 5, .end_us = 1};
    struct standby w = {0};
    rank_label(holder, "OBS", c.encoder, sizeof(c.encoder));
    for (int i = 0; i < 100; i++) {
        if (standby_tick(&w, &node, &c, RANK_BACKUP)) {
            return i;
        }
        answer(&w, status);
        c.end_us += parts && i % 2 == 0;
    }
    return -1;
}

static void backup__needs_both_signs_of_failure(void **state)
{
    (void)state;
    assert_int_equal(ticks_until_turn(RANK_PRIMARY, HELD, false), -1);
    assert_int_equal(ticks_until_turn(RANK_PRIMARY, WEIR_ETIMEOUT, true), -1);
    assert_int_equal(ticks_until_turn(RANK_PRIMARY, GONE, false), 2);
    assert_int_equal(ticks_until_turn(RANK_PRIMARY, -ECONNREFUSED, false), 6);
}

static void backup__displaces_only_the_placeholder(void **state)
{
    (void)state;
    assert_int_equal(ticks_until_turn(RANK_PLACEHOLDER, HELD, true), 0);
    assert_int_equal(ticks_until_turn(RANK_PULL, HELD, true), 0);
    assert_int_equal(ticks_until_turn(RANK_RERUN, HELD, true), 0);
    assert_int_equal(ticks_until_turn(RANK_BACKUP, HELD, true), -1);
}

static void on_probe_answered(void *data)
{
    *(bool *)data = true;
}

static bool is_due_after_probe(int status)
{
    const struct node node = {.config = &config};
    const struct lifecycle_channel c = {.name = "alice", .session_node = "n1", .session_epoch = 5};
    bool is_answered = false;
    struct standby w = {.probe = {&is_answered, on_probe_answered}};
    assert_false(standby_tick(&w, &node, &c, RANK_PRIMARY));
    answer(&w, status);
    assert_true(is_answered);
    return standby_is_due(&w, &node, &c, RANK_PRIMARY);
}

static void probe__needs_one_certain_answer(void **state)
{
    (void)state;
    assert_true(is_due_after_probe(GONE));
    assert_true(is_due_after_probe(-ECONNREFUSED));
    assert_false(is_due_after_probe(WEIR_ETIMEOUT));
    assert_false(is_due_after_probe(HELD));
}

static void rank__comes_from_a_whole_word_and_not_from_the_name_of_the_encoder(void **state)
{
    (void)state;
    char label[32];
    assert_int_equal(rank_asked("backup", "key"), RANK_BACKUP);
    assert_int_equal(rank_asked("live", "key?a=b&Backup=1"), RANK_BACKUP);
    assert_int_equal(rank_asked("live", "live_backup_abc?backup=0"), RANK_PRIMARY);
    rank_label(RANK_PRIMARY, "[backup] x", label, sizeof(label));
    assert_int_equal(rank_of_label(label), RANK_PRIMARY);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(backup__needs_both_signs_of_failure),
        cmocka_unit_test(backup__displaces_only_the_placeholder),
        cmocka_unit_test(probe__needs_one_certain_answer),
        cmocka_unit_test(rank__comes_from_a_whole_word_and_not_from_the_name_of_the_encoder),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
