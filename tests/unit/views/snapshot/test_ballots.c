#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "views/snapshot/ballots.h"

#define MARK 100

static struct ballot ballot_of(uint32_t node, char hash)
{
    return (struct ballot){.node = node, .layout = 1, .offset = MARK, .hash = {(uint8_t)hash}};
}

/* Letter i is the hash of voter i + 1, and '-' is none. */
static enum ballots_result count(const char *hashes, uint32_t node, char own_hash)
{
    struct ballots ballots = {0};
    struct snapshots_voters voters = {0};
    for (uint32_t id = 1; id <= strlen(hashes); id++) {
        const struct ballot ballot = ballot_of(id, hashes[id - 1]);
        voters.ids[voters.n++] = id;
        if (hashes[id - 1] != '-') {
            ballots_add(&ballots, &ballot);
        }
    }
    const struct ballot own = ballot_of(node, own_hash);
    return ballots_count(&ballots, &own, &voters);
}

static void count__needs_a_majority_of_all_voters(void **state)
{
    (void)state;
    assert_int_equal(count("-bb", 1, 'a'), BALLOTS_OUTVOTED);
    assert_int_equal(count("aab", 1, 'a'), BALLOTS_AGREE);
    assert_int_equal(count("a--", 1, 'a'), BALLOTS_TOO_FEW);
    assert_int_equal(count("ab-", 1, 'a'), BALLOTS_OPEN);
    assert_int_equal(count("ab", 1, 'a'), BALLOTS_DISPUTED);
    assert_int_equal(count("abc", 1, 'a'), BALLOTS_DISPUTED);
    assert_int_equal(count("aabb", 1, 'a'), BALLOTS_DISPUTED);
    assert_int_equal(count("abb--", 1, 'a'), BALLOTS_OPEN);
}

static void node_without_a_vote__is_judged_by_the_homes(void **state)
{
    (void)state;
    assert_int_equal(count("bb-", 9, 'a'), BALLOTS_OUTVOTED);
    assert_int_equal(count("ab-", 9, 'a'), BALLOTS_OPEN);
    assert_int_equal(count("b", 9, 'a'), BALLOTS_DISPUTED);
}

static void ballots__of_other_marks_layouts_and_nodes_do_not_count(void **state)
{
    const struct snapshots_voters voters = {{1, 2, 3}, 3};
    const struct ballot own = ballot_of(1, 'a');
    struct ballot others[] = {ballot_of(3, 'b'), ballot_of(3, 'b'), ballot_of(4, 'b')};
    (void)state;
    others[0].offset++;
    others[1].layout++;
    for (size_t i = 0; i < sizeof(others) / sizeof(others[0]); i++) {
        struct ballots ballots = {0};
        const struct ballot second = ballot_of(2, 'b');
        ballots_add(&ballots, &second);
        ballots_add(&ballots, &second);
        ballots_add(&ballots, &others[i]);
        assert_int_equal(ballots_count(&ballots, &own, &voters), BALLOTS_OPEN);
    }
}

static void former_homes__make_room(void **state)
{
    const struct snapshots_voters voters = {{1, 2, 3}, 3};
    const struct ballot own = ballot_of(1, 'a');
    struct ballots ballots = {0};
    (void)state;
    for (uint32_t node = 3 * SNAPSHOTS_VOTERS_MAX; node >= 2; node--) {
        struct ballot ballot = ballot_of(node, 'b');
        ballot.offset -= node > 3;
        ballots_add(&ballots, &ballot);
    }
    assert_int_equal(ballots_count(&ballots, &own, &voters), BALLOTS_OUTVOTED);
}

static void note__has_its_golden_bytes(void **state)
{
    static const uint8_t golden[55] = "\x08\x01\x10\x05\x18\x02\x22\x07private\x30\x09\x40\x05"
                                      "\x7a\x20\xab";
    const struct snapshot_note note = {
        .step = SNAPSHOT_HASHED,
        .node = 2,
        .snapshot = {.topic = VIEW_PRIVATE, .offset = 9, .layout = 5, .keys = 7, .hash = {0xab}}};
    const struct batch_record record = {.value = golden, .value_len = 53};
    struct snapshot_note decoded;
    char key[SNAPSHOT_KEY_SIZE];
    struct bytes value;
    (void)state;
    bytes_init(&value, SNAPSHOT_NOTE_MAX);
    snapshot_note_encode(&note, key, &value);
    assert_int_equal(value.len, record.value_len);
    assert_memory_equal(value.data, golden, value.len);
    assert_int_equal(snapshot_note_decode(&record, &decoded), 0);
    assert_int_equal(decoded.snapshot.layout, 5);
    assert_memory_equal(decoded.snapshot.hash, note.snapshot.hash, SNAPSHOT_HASH_SIZE);
    bytes_close(&value);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(count__needs_a_majority_of_all_voters),
        cmocka_unit_test(node_without_a_vote__is_judged_by_the_homes),
        cmocka_unit_test(ballots__of_other_marks_layouts_and_nodes_do_not_count),
        cmocka_unit_test(former_homes__make_room),
        cmocka_unit_test(note__has_its_golden_bytes),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
