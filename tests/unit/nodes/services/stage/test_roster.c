/* Who is paired with whom on a stage, what each page learns, and which room stays. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "base/text/strbuf.h"
#include "net/json/text.h"
#include "nodes/services/stage/state.h"
#include "nodes/services/stage/survey.h"
#include "people.h"

#define TEXT_MAX 4096

static int setup(void **state)
{
    (void)state;
    people_init();
    return 0;
}

/* Each page's candidate has a port of its own. */
static void route(struct roster_member *m)
{
    const struct roster_routes routes = {{{"192.0.2.1", (uint16_t)(9000 + m->serial), false}},
                                         .n = 1};
    roster_set_routes(&roster, m, &routes);
}

static struct roster_member *join(struct roster_member *m)
{
    roster_join(&roster, m);
    route(m);
    return m;
}

/* Like "0-1 1-s1": the offerer's id, and the answerer's id or seat. */
static const char *pairs_text(void)
{
    static char text[TEXT_MAX];
    struct strbuf out = strbuf_over(text, sizeof(text));
    for (unsigned i = 0; i < roster.n_pairs; i++) {
        const struct roster_member *offerer = roster.pairs[i].sides[ROSTER_OFFERER].member;
        const struct roster_member *answerer = roster.pairs[i].sides[ROSTER_ANSWERER].member;
        strbuf_printf(&out, "%s%u-", i > 0 ? " " : "", offerer->id);
        if (answerer->role == STAGE_AS_SOURCE) {
            strbuf_printf(&out, "s%u", answerer->seat);
        } else {
            strbuf_printf(&out, "%u", answerer->id);
        }
    }
    return text;
}

static json_t *state_of(const struct roster_member *reader)
{
    static const struct stage_facts facts = {.host_name = "Mara"};
    json_t *servers = json_pack("[s]", "turn-secret");
    json_t *state = stage_state_json(&roster, reader, &facts, servers);
    json_decref(servers);
    return state;
}

static bool learns(const struct roster_member *reader, const char *part)
{
    json_t *state = state_of(reader);
    char *text = json_to_text(state, JSON_COMPACT);
    assert_non_null(text);
    const bool is_found = strstr(text, part) != NULL;
    free(text);
    json_decref(state);
    return is_found;
}

static const char *names_seen_by(const struct roster_member *reader)
{
    static char text[TEXT_MAX];
    struct strbuf out = strbuf_over(text, sizeof(text));
    json_t *state = state_of(reader);
    const json_t *people = json_object_get(state, "people");
    for (size_t i = 0; i < json_array_size(people); i++) {
        const json_t *name = json_object_get(json_array_get(people, i), "name");
        strbuf_printf(&out, "%s%s", i > 0 ? " " : "", json_string_value(name));
    }
    json_decref(state);
    return text;
}

/* --- Pairs --- */

static void pairs__follow_admission_and_air(void **state)
{
    (void)state;
    join(new_person(STAGE_HOST));
    struct roster_member *bo = join(new_person(BO));
    struct roster_member *ada = join(new_person(ADA));
    struct roster_member *source = join(new_source(ADA));
    assert_string_equal(pairs_text(), "");
    set_state(BO, SPEAKER_ON_AIR);
    set_state(ADA, SPEAKER_BACKSTAGE);
    assert_string_equal(pairs_text(), ""); /* they have no candidates yet */
    route(bo);
    route(ada);
    route(source);
    assert_string_equal(pairs_text(), "0-2 0-1 1-2");
    const struct roster_pair first = roster.pairs[0];
    set_state(ADA, SPEAKER_ON_AIR);
    route(source);
    assert_string_equal(pairs_text(), "0-2 0-1 1-2 1-s1");
    set_state(ADA, SPEAKER_BACKSTAGE);
    assert_string_equal(pairs_text(), "0-2 0-1 1-2");
    assert_int_equal(source->routes.n, 0);
    roster_leave(&roster, ada);
    assert_string_equal(pairs_text(), "0-2");
    assert_string_equal(roster.pairs[0].id, first.id);
}

static void full_stage__has_all_pairs_until_it_closes(void **state)
{
    (void)state;
    join(new_person(STAGE_HOST));
    join(new_person(WAITING));
    for (uint32_t id = ADA; id <= CY; id++) {
        set_state(id, SPEAKER_ON_AIR);
        join(new_person(id));
        join(new_source(id));
        join(new_source(id));
    }
    assert_string_equal(pairs_text(), "0-1 1-s1 1-s1 0-2 1-2 2-s2 2-s2 0-3 1-3 2-3 3-s3 3-s3");
    assert_int_equal(roster.n_pairs, ROSTER_PAIRS_MAX);
    roster_set_stage(&roster, &(struct stage){0});
    assert_string_equal(pairs_text(), "");
}

static void source__passes_to_the_next_speaker_in_its_seat(void **state)
{
    (void)state;
    set_state(ADA, SPEAKER_ON_AIR);
    join(new_person(ADA));
    join(new_source(ADA));
    struct roster_member *next = join(new_person(WAITING));
    stage.speakers[WAITING - 1].state = SPEAKER_ON_AIR;
    stage.speakers[WAITING - 1].seat = ADA;
    set_state(ADA, SPEAKER_WAITING);
    assert_string_equal(pairs_text(), "");
    route(next);
    assert_string_equal(pairs_text(), "4-s1");
}

static void rival__is_the_same_person_or_the_quieter_of_two_sources(void **state)
{
    (void)state;
    struct roster_member *source = join(new_source(1));
    assert_null(roster_rival(&roster, new_person(STAGE_HOST)));
    const struct roster_member *host = join(new_person(STAGE_HOST));
    const struct roster_member *ada = join(new_person(ADA));
    assert_ptr_equal(roster_rival(&roster, new_person(STAGE_HOST)), host);
    assert_ptr_equal(roster_rival(&roster, new_person(ADA)), ada);
    const struct roster_member *second = join(new_source(1));
    assert_null(roster_rival(&roster, new_source(2)));
    assert_ptr_equal(roster_rival(&roster, new_source(1)), source);
    source->heard_ns = 1;
    assert_ptr_equal(roster_rival(&roster, new_source(1)), second);
}

static void description__passes_once_for_each_side_in_order(void **state)
{
    (void)state;
    set_state(ADA, SPEAKER_ON_AIR);
    set_state(BO, SPEAKER_ON_AIR);
    const struct roster_member *host = join(new_person(STAGE_HOST));
    const struct roster_member *ada = join(new_person(ADA));
    const struct roster_member *bo = join(new_person(BO));
    const struct roster_pair pair = roster.pairs[0];
    const struct stage_message m = {.pair = pair.id, .ufrag = "abcd", .password = "secret"};
    const uint64_t version = roster.version;
    assert_null(roster_describe(&roster, bo, &m));
    assert_null(roster_describe(&roster, ada, &m));
    assert_ptr_equal(roster_describe(&roster, host, &m), ada);
    assert_null(roster_describe(&roster, host, &m));
    assert_ptr_equal(roster_describe(&roster, ada, &m), host);
    assert_string_equal(roster.pairs[0].sides[ROSTER_ANSWERER].peer_password, "secret");
    assert_int_equal(roster.version, version + 2);

    assert_false(roster_restart(&roster, bo, pair.id));
    assert_true(roster_restart(&roster, ada, pair.id));
    assert_string_equal(pairs_text(), "0-2 1-2 0-1");
    assert_string_not_equal(roster.pairs[2].sides[0].ufrag, pair.sides[0].ufrag);
    assert_string_equal(roster.pairs[2].sides[0].peer_ufrag, "");
    assert_null(roster_describe(&roster, host, &m));
}

/* --- States --- */

static void state__shows_each_page_only_its_people(void **state)
{
    (void)state;
    stage.featured = BO;
    set_state(ADA, SPEAKER_BACKSTAGE);
    set_state(BO, SPEAKER_ON_AIR);
    const struct roster_member *waiting = join(new_person(WAITING));
    assert_string_equal(names_seen_by(join(new_person(STAGE_HOST))), "Mara p1 p2 p3 p4");
    assert_string_equal(names_seen_by(join(new_person(ADA))), "Mara p1 p2");
    assert_string_equal(names_seen_by(join(new_source(BO))), "p2");
    assert_string_equal(names_seen_by(join(new_source(CY))), "");
    assert_string_equal(names_seen_by(waiting), "p4");
    assert_true(learns(waiting, "\"featured\":0"));
    assert_true(learns(waiting, "\"pairs\":[],\"candidates\":[],\"ice_servers\":[]"));
}

static void state__has_only_the_own_credentials_and_candidates(void **state)
{
    (void)state;
    set_state(ADA, SPEAKER_ON_AIR);
    struct roster_member *host = join(new_person(STAGE_HOST));
    const struct roster_member *ada = join(new_person(ADA));
    const struct roster_side *sides = roster.pairs[0].sides;
    const struct stage_message m = {
        .pair = roster.pairs[0].id, .ufrag = "hers", .password = "hers"};
    host->origin = (struct roster_origin){"hers", "hers", "hers"};
    assert_non_null(roster_describe(&roster, host, &m));
    assert_true(learns(ada, sides[ROSTER_ANSWERER].password));
    assert_true(learns(ada, "\"port\":9002") && learns(ada, "turn-secret"));
    assert_false(learns(ada, sides[ROSTER_OFFERER].password));
    assert_false(learns(ada, "\"port\":9001") || learns(ada, "hers"));
}

static void account__is_shown_only_to_the_host_and_its_user(void **state)
{
    (void)state;
    memcpy(stage.speakers[0].user, "lovelace", sizeof("lovelace"));
    set_state(ADA, SPEAKER_ON_AIR);
    set_state(BO, SPEAKER_ON_AIR);
    assert_true(learns(join(new_person(STAGE_HOST)), "lovelace"));
    assert_true(learns(join(new_person(ADA)), "lovelace"));
    assert_false(learns(join(new_person(BO)), "lovelace"));
    assert_false(learns(join(new_source(ADA)), "lovelace"));
}

static void mixes__counts_only_for_those_who_broadcast(void **state)
{
    (void)state;
    set_state(ADA, SPEAKER_ON_AIR);
    struct roster_member *ada = join(new_person(ADA));
    ada->status.mixes = true;
    assert_false(learns(ada, "\"mixes\":true"));
    memcpy(stage.speakers[0].broadcasts_to, "ada", sizeof("ada"));
    roster_set_stage(&roster, &stage);
    assert_true(learns(ada, "\"mixes\":true"));
}

static unsigned n_allocations_left;

static void *failing_malloc(size_t size)
{
    return n_allocations_left-- == 0 ? NULL : malloc(size);
}

static void state__is_whole_or_missing_without_memory(void **state)
{
    static const struct stage_facts facts = {0};
    (void)state;
    set_state(ADA, SPEAKER_ON_AIR);
    join(new_person(ADA));
    const struct roster_member *host = join(new_person(STAGE_HOST));
    json_t *servers = json_array();
    json_t *whole = stage_state_json(&roster, host, &facts, servers);
    json_t *made = NULL;
    json_set_alloc_funcs(failing_malloc, free);
    for (unsigned n = 0; made == NULL; n++) {
        n_allocations_left = n;
        made = stage_state_json(&roster, host, &facts, servers);
    }
    json_set_alloc_funcs(malloc, free);
    assert_true(json_equal(made, whole));
    json_decref(made);
    json_decref(whole);
    json_decref(servers);
}

/* --- Claims --- */

static void claims__have_one_order(void **state)
{
    static const struct stage_claim best_first[] = {
        {1, true, .room = 5, .host_since_ms = 2000},
        {2, true, .room = 6, .host_since_ms = 1000, .n_admitted = 3},
        {3, false, .room = 7, .n_admitted = 1},
        {4, true, .room = 8},
        {5, .can_open = true},
        {0},
    };
    const size_t n = sizeof(best_first) / sizeof(best_first[0]);
    (void)state;
    for (size_t i = 0; i < n; i++) {
        for (size_t k = 0; k < n; k++) {
            assert_int_equal(stage_claim_wins("mara", &best_first[i], &best_first[k]), i < k);
        }
    }
}

static void equal_claims__are_decided_by_the_channel(void **state)
{
    const struct stage_claim first = {1, .can_open = true};
    const struct stage_claim second = {2, .can_open = true};
    unsigned n_first = 0;
    (void)state;
    for (unsigned i = 0; i < 100; i++) {
        char channel[NAME_LEN_MAX + 1];
        (void)snprintf(channel, sizeof(channel), "show%u", i);
        const bool wins = stage_claim_wins(channel, &first, &second);
        assert_int_not_equal(wins, stage_claim_wins(channel, &second, &first));
        n_first += wins;
    }
    assert_in_range(n_first, 25, 75);
}

#define TEST(name) cmocka_unit_test_setup(name, setup)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(pairs__follow_admission_and_air),
        TEST(full_stage__has_all_pairs_until_it_closes),
        TEST(source__passes_to_the_next_speaker_in_its_seat),
        TEST(rival__is_the_same_person_or_the_quieter_of_two_sources),
        TEST(description__passes_once_for_each_side_in_order),
        TEST(state__shows_each_page_only_its_people),
        TEST(state__has_only_the_own_credentials_and_candidates),
        TEST(account__is_shown_only_to_the_host_and_its_user),
        TEST(mixes__counts_only_for_those_who_broadcast),
        TEST(state__is_whole_or_missing_without_memory),
        TEST(claims__have_one_order),
        TEST(equal_claims__are_decided_by_the_channel),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
