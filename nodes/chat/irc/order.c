#include "nodes/chat/irc/order.h"

#include <string.h>
#include <sys/param.h>

#define LANES_MAX   256 /* requests of further rooms wait for a free one */
#define OVERTAKE_NS (IRC_OVERTAKE_MS * UINT64_C(1000000))

enum {
    SUBJECT_RULES = 1, /* who may write, and how */
    SUBJECT_REMOVAL = 2,
    SUBJECT_CLEARING = 4, /* it has a pace of its own */
    SUBJECT_MEMBERSHIP = 8,
};

void irc_order_classify(struct irc_request *r)
{
    static const struct {
        const char *type;
        uint8_t subject;
        bool overtakes;
    } types[] = {
        {"ban", SUBJECT_RULES, true},         {"unban", SUBJECT_RULES, true},
        {"slow", SUBJECT_RULES, true},        {"set", SUBJECT_RULES, true},
        {"role", SUBJECT_RULES, true},        {"holders", SUBJECT_RULES, true},
        {"delete", SUBJECT_REMOVAL, true},    {"purge", SUBJECT_REMOVAL, true},
        {"clear", SUBJECT_CLEARING, true},    {"join", SUBJECT_MEMBERSHIP, true},
        {"leave", SUBJECT_MEMBERSHIP, false},
    };
    for (size_t i = 0; i < sizeof(types) / sizeof(types[0]); i++) {
        if (strcmp(types[i].type, r->type) == 0) {
            r->subject = types[i].subject;
            r->overtakes = types[i].overtakes;
        }
    }
}

/* --- Lanes: what a walk through the requests has met for each room --- */

struct lane {
    const struct irc_request *first; /* NULL: nothing */
    uint8_t subjects, paced_subjects;
    bool is_paced, has_failed;
};

struct lanes {
    size_t n;
    struct lane at[LANES_MAX];
};

/* NULL: all are in use. The caller must then add the request to it. */
static struct lane *lane_of(struct lanes *lanes, const struct irc_request *r)
{
    for (size_t i = 0; i < lanes->n; i++) {
        const struct irc_request *first = lanes->at[i].first;
        if (first->room_hash == r->room_hash && strcmp(first->room, r->room) == 0) {
            return &lanes->at[i];
        }
    }
    if (lanes->n == LANES_MAX) {
        return NULL;
    }
    lanes->at[lanes->n] = (struct lane){0};
    return &lanes->at[lanes->n++];
}

static void lane_add(struct lane *lane, const struct irc_request *r)
{
    if (lane->first == NULL) {
        lane->first = r;
    }
    lane->subjects |= r->subject;
    lane->has_failed |= r->has_failed;
    lane->is_paced |= r->was_paced;
    if (r->was_paced || (lane->is_paced && !r->overtakes)) {
        lane->paced_subjects |= r->subject;
    }
}

/* --- The next request --- */

/* When a request without an open attempt may run, behind those in its lane. */
static uint64_t start_ns_of(const struct lane *lane, const struct irc_request *r)
{
    if (r->state != IRC_QUEUED) {
        return r->due_ns;
    }
    if (lane->first == NULL) {
        return 0;
    }
    if (!r->overtakes || lane->has_failed || (lane->subjects & r->subject) != 0) {
        return UINT64_MAX;
    }
    return lane->is_paced ? 0 : r->queued_ns + OVERTAKE_NS;
}

static bool is_overdue(const struct irc_request *r, uint64_t now_ns)
{
    return r->overtakes && now_ns >= r->queued_ns + OVERTAKE_NS;
}

struct irc_request *irc_order_next(struct irc *irc, uint64_t now_ns, uint64_t *ret_next_ns)
{
    struct lanes lanes;
    struct irc_request *chosen = NULL;
    lanes.n = 0;
    *ret_next_ns = UINT64_MAX;
    LIST_FOREACH(it, &irc->requests)
    {
        struct irc_request *r = list_entry(it, struct irc_request, link);
        if (r->state == IRC_SENT && !r->has_failed && now_ns < r->due_ns) {
            *ret_next_ns = r->due_ns;
            return NULL;
        }
        struct lane *lane = lane_of(&lanes, r);
        if (lane == NULL) {
            continue;
        }
        const uint64_t start_ns = r->state == IRC_SENT ? UINT64_MAX : start_ns_of(lane, r);
        lane_add(lane, r);
        if (start_ns > now_ns) {
            *ret_next_ns = MIN(*ret_next_ns, start_ns);
            continue;
        }
        bool is_better = chosen == NULL || (is_overdue(r, now_ns) && !is_overdue(chosen, now_ns));
        /* Answers name only the nonce, so two requests with the same one don't run at once. */
        if (is_better && irc_request_find(irc, r->nonce, NULL) == NULL) {
            chosen = r;
        }
    }
    return chosen;
}

bool irc_order_is_at_rest(struct irc *irc)
{
    struct lanes lanes;
    lanes.n = 0;
    LIST_FOREACH(it, &irc->requests)
    {
        const struct irc_request *r = list_entry(it, struct irc_request, link);
        struct lane *lane = lane_of(&lanes, r);
        if (lane == NULL) {
            continue;
        }
        lane_add(lane, r);
        bool is_paced = r->overtakes ? (lane->paced_subjects & r->subject) != 0 : lane->is_paced;
        if (!is_paced && !lane->has_failed) {
            return false;
        }
    }
    return true;
}
