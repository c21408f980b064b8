/* The forwarder of stages, between simulated browsers and on a simulated clock. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "../../../nomem_countdown.h"
#include "media/input/stage/forwarder.h"
#include "net/digest.h"

#define SECOND_US   1000000
#define PORTS       64
#define STAGE       7
#define MEDIA_BYTES 1200
#define PASSWORD    "a+password+of+22+characters+"

enum { DTLS = 22, RTP = 128, USERNAME = 6, INTEGRITY = 8, USE_CANDIDATE = 0x25 };
enum { ANN = 1, BOB, CAT, DAN, VICTIM, OTHER, TCP = 32 }; /* ports; from TCP on, connections */

static struct {
    struct forwarder forwarder;
    struct stage_pairs pairs;
    int64_t now_us;
    uint8_t next_id;
    struct port {
        size_t bytes_in, bytes_out; /* seen from the forwarder */
        unsigned n_media, n_responses, n_checks, n_other;
        uint8_t check[STUN_CHECK_MAX];
        size_t check_len;
        const struct stage_side *answers_as; /* NULL: it ignores checks */
        int64_t kept_until_us;
        bool is_closed;
    } ports[PORTS];
} t;

static const struct stage_side *const ann = &t.pairs.at[0].sides[0];
static const struct stage_side *const bob = &t.pairs.at[0].sides[1];
static const struct stage_side *const cat = &t.pairs.at[1].sides[0];
static const struct stage_side *const dan = &t.pairs.at[1].sides[1];

/* --- The network --- */

static struct datagram_path path_of(unsigned port)
{
    return (struct datagram_path){.peer.v4 = {.sin_family = AF_INET, .sin_port = (uint16_t)port},
                                  .connection = port >= TCP ? port : 0};
}

static void on_send(void *data, const struct datagram_path *to, const void *datagram, size_t len)
{
    struct port *p = &t.ports[to->peer.v4.sin_port];
    const uint8_t first = *(const uint8_t *)datagram;
    struct stun_message message;
    (void)data;
    p->bytes_out += len;
    if (stun_parse(datagram, len, &message)) {
        assert_true(len <= sizeof(p->check));
        memcpy(p->check, datagram, len);
        p->check_len = len;
        p->n_checks++;
    } else if (stun_parse_answer(datagram, len, &message)) {
        p->n_responses++;
    } else if (first == DTLS || first == RTP) {
        p->n_media++;
    } else {
        p->n_other++;
    }
}

static bool on_keep(void *data, const struct datagram_path *path, int64_t until_us)
{
    (void)data;
    t.ports[path->peer.v4.sin_port].kept_until_us = until_us;
    return !t.ports[path->peer.v4.sin_port].is_closed;
}

static bool make_id(void *data, uint8_t ret_id[STUN_ID_SIZE])
{
    (void)data;
    memset(ret_id, ++t.next_id, STUN_ID_SIZE);
    return true;
}

static bool arrive(unsigned port, uint8_t *data, size_t len)
{
    t.ports[port].bytes_in += len;
    return forwarder_take(&t.forwarder, &(struct datagram){path_of(port), t.now_us, data, len});
}

/* --- Browsers --- */

static bool send_media(unsigned port, uint8_t first_byte, size_t len)
{
    uint8_t packet[MEDIA_BYTES] = {first_byte};
    return arrive(port, packet, len);
}

/* The shortest request that is authentic, with `padding` more bytes. Those of browsers have 40. */
static bool send_request(unsigned port, const struct ice_login *to, bool nominates, size_t padding)
{
    uint8_t m[256] = {0, 1, 0, 0, 0x21, 0x12, 0xa4, 0x42};
    size_t len = 20;
    const int name_len = snprintf((char *)m + len + 4, ICE_TEXT_SIZE + 1, "%s:", to->ufrag);
    store_be32(m + len, USERNAME << 16 | (uint32_t)name_len);
    len += 4 + ((size_t)name_len + 3) / 4 * 4;
    if (nominates) {
        store_be32(m + len, USE_CANDIDATE << 16);
        len += 4;
    }
    len += padding;
    store_be16(m + 2, (uint16_t)(len + 4));
    assert_true(digest_hmac_sha1(to->password, m, len, m + len + 4));
    store_be32(m + len, INTEGRITY << 16 | DIGEST_SHA1_SIZE);
    return arrive(port, m, len + 4 + DIGEST_SHA1_SIZE);
}

static bool request(unsigned port, const struct stage_side *as)
{
    return send_request(port, &as->own, false, 40);
}

/* Answers the last check that `seen_at` has got. */
static bool answer_from(unsigned port, unsigned seen_at, const char *password)
{
    const struct datagram_path path = path_of(port);
    uint8_t response[STUN_RESPONSE_MAX];
    struct stun_message check;
    assert_true(stun_parse(t.ports[seen_at].check, t.ports[seen_at].check_len, &check));
    return arrive(port, response, stun_respond(&check, &path, password, response));
}

static void answer_checks(void)
{
    for (unsigned port = 0; port < PORTS; port++) {
        struct port *p = &t.ports[port];
        if (p->answers_as != NULL && p->check_len > 0) {
            (void)answer_from(port, port, p->answers_as->peer.password);
            p->check_len = 0;
        }
    }
}

static void connect_as(unsigned port, const struct stage_side *as)
{
    t.ports[port].answers_as = as;
    assert_true(request(port, as));
    answer_checks();
}

static bool reaches(unsigned from, unsigned to)
{
    const unsigned before = t.ports[to].n_media;
    (void)send_media(from, RTP, MEDIA_BYTES);
    return t.ports[to].n_media > before;
}

/* --- The room --- */

static void call(void)
{
    forwarder_set(&t.forwarder, STAGE, &t.pairs, t.now_us);
}

static void pass_without_calls(int64_t us)
{
    for (const int64_t end_us = t.now_us + us; t.now_us < end_us;) {
        t.now_us += FORWARDER_TICK_US;
        forwarder_tick(&t.forwarder, t.now_us);
        answer_checks();
    }
}

static void pass_seconds(int64_t n)
{
    for (int64_t i = 0; i < n; i++) {
        pass_without_calls(SECOND_US);
        call();
    }
}

static void name_side(struct stage_side *side, unsigned number)
{
    char ufrag[ICE_TEXT_SIZE];
    char password[ICE_TEXT_SIZE];
    (void)snprintf(ufrag, sizeof(ufrag), "node%04u", number);
    (void)snprintf(password, sizeof(password), PASSWORD "node%u", number);
    assert_true(ice_login_set(&side->own, ufrag, password));
    (void)snprintf(password, sizeof(password), PASSWORD "peer%u", number);
    assert_true(ice_login_set(&side->peer, ufrag + 4, password));
}

static int start(void **state)
{
    (void)state;
    memset(&t, 0, sizeof(t));
    t.now_us = 100 * SECOND_US;
    forwarder_init(&t.forwarder, &(struct side_events){NULL, on_send, on_keep, make_id});
    t.pairs.n = 2;
    for (unsigned i = 0; i < 4; i++) {
        name_side(&t.pairs.at[i / 2].sides[i % 2], i);
    }
    call();
    return 0;
}

static int stop(void **state)
{
    (void)state;
    forwarder_close(&t.forwarder);
    assert_int_equal(t.forwarder.sides.by_ufrag.n + t.forwarder.sides.paths.n, 0);
    return 0;
}

static void connect_all(void)
{
    connect_as(ANN, ann);
    connect_as(BOB, bob);
    connect_as(CAT, cat);
    connect_as(DAN, dan);
}

/* --- Tests --- */

static void media__goes_only_to_the_other_side_of_its_pair(void **state)
{
    (void)state;
    connect_all();
    assert_true(send_media(ANN, DTLS, 100));
    assert_true(reaches(ANN, BOB) && reaches(BOB, ANN) && reaches(CAT, DAN));
    assert_false(send_media(OTHER, RTP, 100));
    const unsigned expected[] = {[ANN] = 1, [BOB] = 2, [CAT] = 0, [DAN] = 1};
    for (unsigned port = ANN; port <= DAN; port++) {
        assert_int_equal(t.ports[port].n_media, expected[port]);
    }
    assert_int_equal(t.forwarder.counts.at[COUNT_FORWARDED], 4);
    assert_int_equal(t.forwarder.counts.at[COUNT_FORWARDED_BYTES], 100 + 3 * MEDIA_BYTES);
}

static void check__has_the_browsers_login(void **state)
{
    struct stun_message check;
    (void)state;
    assert_true(request(ANN, ann));
    assert_true(stun_parse(t.ports[ANN].check, t.ports[ANN].check_len, &check));
    assert_true(stun_is_authentic(&check, ann->peer.ufrag, ann->peer.password));
    assert_memory_equal(check.username, "0000:node0000", check.username_len);
    assert_int_equal(t.ports[ANN].check_len, stun_check_size(check.username_len));
}

static void request__gets_nothing_without_the_password(void **state)
{
    struct ice_login wrong = ann->own;
    (void)state;
    memcpy(wrong.password, bob->own.password, sizeof(wrong.password));
    assert_false(send_request(ANN, &wrong, true, 0));
    pass_seconds(1);
    assert_int_equal(t.ports[ANN].bytes_out, 0);
}

static void stun__is_never_forwarded(void **state)
{
    (void)state;
    connect_all();
    const size_t before = t.ports[BOB].bytes_out;
    assert_true(request(ANN, ann));
    assert_false(send_request(ANN, &bob->peer, false, 0));
    for (unsigned byte = 0; byte <= UINT8_MAX; byte++) {
        if ((byte < 20 || byte > 63) && (byte < 128 || byte > 191)) {
            assert_false(send_media(ANN, (uint8_t)byte, 100));
        }
    }
    assert_int_equal(t.ports[BOB].bytes_out, before);
}

/* Ann knows both of her passwords, and sees the checks of her own address. */
static void forged_address__gets_no_media(void **state)
{
    (void)state;
    connect_as(BOB, bob);
    assert_true(request(ANN, ann));
    assert_true(send_request(VICTIM, &ann->own, true, 40));
    assert_false(answer_from(VICTIM, ANN, ann->peer.password));
    assert_false(answer_from(ANN, VICTIM, ann->peer.password));
    assert_false(reaches(VICTIM, BOB) || reaches(BOB, VICTIM));
    assert_int_equal(t.forwarder.counts.at[COUNT_NO_PATH], 1);

    assert_true(answer_from(ANN, ANN, ann->peer.password));
    pass_seconds(2);
    assert_true(send_request(VICTIM, &ann->own, true, 40));
    assert_false(reaches(VICTIM, BOB));
    assert_true(reaches(BOB, ANN));
    assert_int_equal(t.ports[VICTIM].n_media, 0);
}

static void forged_address__gets_few_bytes_for_those_in_its_name(void **state)
{
    char longest[ICE_TEXT_SIZE] = "";
    (void)state;
    assert_true(send_request(VICTIM, &ann->own, false, 0));
    pass_seconds(60);
    assert_int_equal(t.ports[VICTIM].n_checks, 1);
    assert_true(t.ports[VICTIM].bytes_out <= SIDE_CREDIT_PER_BYTE * t.ports[VICTIM].bytes_in);

    memset(longest, 'x', sizeof(longest) - 1);
    assert_true(ice_login_set(&t.pairs.at[0].sides[0].peer, longest, PASSWORD));
    for (unsigned i = 0; i < 20; i++) {
        pass_seconds(3);
        assert_true(send_request(OTHER, &ann->own, false, 0));
        assert_true(t.ports[OTHER].bytes_out <= SIDE_CREDIT_PER_BYTE * t.ports[OTHER].bytes_in);
    }
}

static void flood_of_requests__is_not_reflected(void **state)
{
    const struct port *victim = &t.ports[VICTIM];
    (void)state;
    for (unsigned i = 0; i < 2000; i++) {
        t.now_us += SECOND_US / 1000;
        assert_true(request(VICTIM, ann));
    }
    assert_in_range(victim->n_responses, 1, SIDE_REQUESTS_BURST + 2 * SIDE_REQUESTS_PER_S);
    assert_true(victim->bytes_out < victim->bytes_in / 10);
}

static void forged_claim__does_not_disturb_the_owner_of_the_address(void **state)
{
    (void)state;
    connect_all();
    t.ports[CAT].answers_as = NULL;
    assert_true(send_request(CAT, &ann->own, true, 40));
    assert_false(answer_from(CAT, CAT, cat->peer.password));
    assert_true(reaches(CAT, DAN) && reaches(BOB, ANN));
    assert_int_equal(t.ports[BOB].n_media + t.ports[CAT].n_media, 0);
}

static void many_claims__leave_the_path_in_use(void **state)
{
    (void)state;
    connect_all();
    for (unsigned port = OTHER; port < TCP; port++) {
        assert_true(request(port, ann));
    }
    assert_true(reaches(BOB, ANN));
    assert_int_equal(t.forwarder.sides.paths.n, 3 + SIDE_PATHS_MAX);
}

static void consent__ends_without_answers_and_returns_with_them(void **state)
{
    (void)state;
    connect_all();
    for (unsigned i = 0; i < 60; i++) {
        pass_seconds(1);
        assert_true(reaches(ANN, BOB) && reaches(BOB, ANN));
    }
    t.ports[ANN].answers_as = NULL;
    for (unsigned i = 0; i < SIDE_PROOF_US / SECOND_US; i++) {
        (void)reaches(ANN, BOB); /* anyone can forge these */
        assert_true(request(ANN, ann));
        pass_seconds(1);
    }
    assert_false(reaches(BOB, ANN));
    connect_as(ANN, ann);
    assert_true(reaches(BOB, ANN));
}

static void lost_check__is_repeated(void **state)
{
    (void)state;
    connect_as(BOB, bob);
    assert_true(request(ANN, ann));
    t.ports[ANN].check_len = 0;
    t.ports[ANN].answers_as = ann;
    pass_without_calls(SECOND_US / 2);
    assert_true(reaches(BOB, ANN));
}

static void check__waits_for_the_browsers_login(void **state)
{
    const struct stage_side known = *ann;
    (void)state;
    t.pairs.at[0].sides[0].peer = (struct ice_login){0};
    call();
    connect_as(BOB, bob);
    connect_as(ANN, &known);
    assert_int_equal(t.ports[ANN].n_responses, 1);
    assert_false(reaches(BOB, ANN));
    t.pairs.at[0].sides[0] = known;
    call();
    answer_checks();
    assert_true(reaches(BOB, ANN));
}

static void path__follows_the_nomination_and_then_the_media(void **state)
{
    (void)state;
    connect_all();
    connect_as(OTHER, ann);
    assert_true(reaches(BOB, ANN));
    assert_true(send_request(OTHER, &ann->own, true, 0));
    assert_true(reaches(BOB, OTHER));
    assert_true(reaches(ANN, BOB) && reaches(BOB, ANN));
    assert_true(send_request(OTHER, &ann->own, true, 0));
    assert_true(reaches(BOB, ANN));
}

static void port__can_pass_to_a_new_pair(void **state)
{
    (void)state;
    connect_as(BOB, bob);
    connect_as(DAN, dan);
    connect_as(ANN, ann);
    connect_as(ANN, cat);
    assert_true(reaches(ANN, DAN));
    assert_false(reaches(BOB, ANN));
}

static void tcp__needs_no_check_and_ends_with_its_pair(void **state)
{
    (void)state;
    connect_as(BOB, bob);
    assert_false(reaches(TCP, BOB));
    assert_true(request(TCP, ann));
    assert_true(reaches(TCP, BOB) && reaches(BOB, TCP));
    assert_int_equal(t.ports[TCP].n_checks, 0);
    assert_true(t.ports[TCP].kept_until_us > t.now_us);
    t.pairs.n = 0;
    call();
    assert_int_equal(t.ports[TCP].kept_until_us, 0);
}

static void tcp__yields_to_udp_when_it_is_closed(void **state)
{
    (void)state;
    assert_true(request(TCP, ann));
    connect_all();
    assert_true(reaches(BOB, TCP));
    t.ports[TCP].is_closed = true;
    pass_without_calls(FORWARDER_TICK_US);
    assert_true(reaches(BOB, ANN));
}

static void tcp__has_few_connections_for_a_side(void **state)
{
    unsigned n_kept = 0;
    (void)state;
    for (unsigned port = TCP; port < PORTS; port++) {
        assert_true(request(port, ann));
    }
    for (unsigned port = TCP; port < PORTS; port++) {
        n_kept += t.ports[port].kept_until_us > t.now_us;
    }
    assert_int_equal(n_kept, SIDE_TCP_PATHS_MAX);
}

static void silent_path__is_forgotten(void **state)
{
    (void)state;
    connect_all();
    pass_seconds(SIDE_SILENCE_US / SECOND_US);
    assert_int_equal(t.forwarder.sides.paths.n, 0);
}

static void omitted_pair__ends_at_once(void **state)
{
    (void)state;
    connect_all();
    t.pairs.n = 1;
    call();
    assert_false(reaches(CAT, DAN) || reaches(DAN, CAT) || request(CAT, cat));
    assert_true(reaches(ANN, BOB));
}

static void stage__ends_without_calls(void **state)
{
    (void)state;
    connect_all();
    pass_without_calls(STAGE_LEASE_US - FORWARDER_TICK_US);
    assert_true(reaches(ANN, BOB));
    pass_without_calls(FORWARDER_TICK_US);
    assert_false(reaches(ANN, BOB) || request(ANN, ann));
    assert_int_equal(t.forwarder.stages.n, 0);
}

static void other_stage__cannot_take_a_ufrag(void **state)
{
    struct stage_pairs other = {.at[0].sides[0] = *ann, .n = 1};
    (void)state;
    connect_all();
    name_side(&other.at[0].sides[1], 9);
    forwarder_set(&t.forwarder, STAGE + 1, &other, t.now_us);
    assert_false(request(OTHER, &other.at[0].sides[1]));
    assert_true(reaches(ANN, BOB));
}

/* For four seconds. Returns how many arrive. */
static unsigned flow(unsigned from, unsigned to, unsigned per_second, size_t len)
{
    const unsigned before = t.ports[to].n_media;
    for (unsigned i = 0; i < 4 * per_second; i++) {
        t.now_us += SECOND_US / per_second;
        assert_true(send_media(from, RTP, len));
    }
    return t.ports[to].n_media - before;
}

static void rate__is_limited_for_each_sender(void **state)
{
    (void)state;
    connect_all();
    assert_int_equal(flow(ANN, BOB, 250, MEDIA_BYTES), 1000); /* 2.4 Mbit/s */
    assert_in_range(flow(ANN, BOB, 2000, MEDIA_BYTES), 1300, 1700);
    assert_true(t.forwarder.counts.at[COUNT_OVER_RATE] > 6000);
    assert_true(reaches(BOB, ANN) && reaches(CAT, DAN));
    connect_all();
    assert_in_range(flow(CAT, DAN, 10000, 20), 5000, 7000);
}

static void rate__is_limited_for_the_whole_stage(void **state)
{
    const unsigned n_sides = 2 * STAGE_PAIRS_MAX;
    (void)state;
    t.pairs.n = STAGE_PAIRS_MAX;
    for (unsigned i = 0; i < n_sides; i++) {
        name_side(&t.pairs.at[i / 2].sides[i % 2], i);
    }
    call();
    for (unsigned i = 0; i < n_sides; i++) {
        connect_as(i, &t.pairs.at[i / 2].sides[i % 2]);
    }
    for (unsigned i = 0; i < 4 * 250 * n_sides; i++) { /* 77 Mbit/s for four seconds */
        t.now_us += SECOND_US / 250 / n_sides;
        assert_true(send_media(i % n_sides, RTP, MEDIA_BYTES));
    }
    assert_in_range(t.forwarder.counts.at[COUNT_FORWARDED_BYTES], 20000000, 25000000);
}

static void pair__comes_with_a_later_call_after_a_failed_allocation(void **state)
{
    (void)state;
    for (unsigned failing = 1; failing <= 3; failing++) {
        forwarder_close(&t.forwarder);
        countdown = failing;
        call();
        assert_int_equal(countdown, 0);
        call();
        connect_all();
        assert_true(reaches(ANN, BOB) && reaches(CAT, DAN));
    }
}

static void wire__keeps_pairs_and_refuses_any_cut(void **state)
{
    struct stage_pairs got;
    struct bytes data;
    (void)state;
    t.pairs.n = 1;
    t.pairs.at[0].sides[1].peer = (struct ice_login){0};
    bytes_init(&data, sizeof(got));
    stage_pairs_put(&data, &t.pairs);
    assert_true(stage_pairs_get(data.data, data.len, &got));
    assert_int_equal(got.n, 1);
    assert_memory_equal(got.at, t.pairs.at, sizeof(got.at[0]));
    for (size_t len = 1; len < data.len; len++) {
        assert_false(stage_pairs_get(data.data, len, &got));
    }
    bytes_close(&data);
}

#define TEST(f) cmocka_unit_test_setup_teardown(f, start, stop)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(media__goes_only_to_the_other_side_of_its_pair),
        TEST(check__has_the_browsers_login),
        TEST(request__gets_nothing_without_the_password),
        TEST(stun__is_never_forwarded),
        TEST(forged_address__gets_no_media),
        TEST(forged_address__gets_few_bytes_for_those_in_its_name),
        TEST(flood_of_requests__is_not_reflected),
        TEST(forged_claim__does_not_disturb_the_owner_of_the_address),
        TEST(many_claims__leave_the_path_in_use),
        TEST(consent__ends_without_answers_and_returns_with_them),
        TEST(lost_check__is_repeated),
        TEST(check__waits_for_the_browsers_login),
        TEST(path__follows_the_nomination_and_then_the_media),
        TEST(port__can_pass_to_a_new_pair),
        TEST(tcp__needs_no_check_and_ends_with_its_pair),
        TEST(tcp__yields_to_udp_when_it_is_closed),
        TEST(tcp__has_few_connections_for_a_side),
        TEST(silent_path__is_forgotten),
        TEST(omitted_pair__ends_at_once),
        TEST(stage__ends_without_calls),
        TEST(other_stage__cannot_take_a_ufrag),
        TEST(rate__is_limited_for_each_sender),
        TEST(rate__is_limited_for_the_whole_stage),
        TEST(pair__comes_with_a_later_call_after_a_failed_allocation),
        TEST(wire__keeps_pairs_and_refuses_any_cut),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
