#include "nodes/api/audiences/audience_show.h"

#include <assert.h>
#include <string.h>
#include <sys/param.h>

static void replace_password(struct account_audience *period, const struct account_audience *live,
                             const struct account_audience *next)
{
    if (period->level == AUDIENCE_PASSWORD && live->level == AUDIENCE_PASSWORD &&
        memcmp(period->password, live->password, sizeof(period->password)) == 0) {
        memcpy(period->password, next->password, sizeof(period->password));
    }
}

static void keep_common_viewers(struct audience_rule *period, const struct audience_rule *later)
{
    if (audience_rule_is_within(later, period)) {
        *period = *later;
    } else {
        period->audience.kept = AUDIENCE_CHOSEN;
        (void)audience_rule_narrow(period, later);
    }
}

/* Extends `oldest` to the earlier time, unless the audience differs. NULL: out of memory. */
static struct show_part *prepend(struct api_request *req, struct show_part *oldest,
                                 const struct audience_rule *rule, int64_t since_ms)
{
    if (oldest != NULL && audience_rule_is_within(&oldest->rule, rule)) {
        oldest->since_ms = since_ms;
        return oldest;
    }
    struct show_part *part = api_alloc(req, sizeof(*part));
    if (part != NULL) {
        *part = (struct show_part){.later = oldest, .since_ms = since_ms, .rule = *rule};
    }
    return part;
}

static bool read_period(struct api_request *req, int64_t at_ms, struct audience_rule *ret_rule)
{
    struct account_audience audience;
    int rc = accounts_broadcast_audience(req->views, req->name, 0, at_ms, &audience);
    if (rc == 0) {
        rc = accounts_audience_rule(req->views, &audience, ret_rule);
    }
    return api_check(req, rc, "audience") && rc == 0;
}

struct show_part *show_narrow(struct api_request *req, const struct audience_rule *live,
                              const struct audience_rule *next, int64_t since_ms)
{
    struct show_part *oldest = NULL, *oldest_changed = NULL;
    struct audience_rule period = *live;
    assert(audience_is_protected(next->audience.level) && !audience_rule_is_within(live, next));
    for (unsigned i = 0; i <= AUDIENCE_PERIODS_COMPARED; i++) {
        const int64_t start_ms = MAX(audience_period_start(&period.audience), since_ms);
        const struct audience_rule *later = oldest != NULL ? &oldest->rule : next;
        const bool changes = !audience_rule_is_within(&period, later);
        replace_password(&period.audience, &live->audience, &next->audience);
        keep_common_viewers(&period, later);
        oldest = prepend(req, oldest, &period, start_ms);
        if (oldest == NULL) {
            return NULL;
        }
        if (changes) {
            oldest_changed = oldest;
        }
        if (start_ms == since_ms) {
            return oldest_changed;
        }
        if (!read_period(req, start_ms - 1, &period)) {
            return NULL;
        }
    }
    return oldest_changed;
}

Weir__AudienceSet *show_part_record(struct api_request *req, struct show_part *part,
                                    const Weir__AudienceSet *change)
{
    struct {
        Weir__AudienceSet record;
        char *guests[AUDIENCE_GUESTS_MAX];
    } *made = api_alloc(req, sizeof(*made));
    if (made == NULL) {
        return NULL;
    }
    struct account_audience *audience = &part->rule.audience;
    Weir__AudienceSet *m = &made->record;
    *m = *change;
    m->drops_hidden_title = false; /* a part admits nobody new */
    m->level = audience->level;
    m->tier = audience->tier;
    m->groups = audience->groups.ids;
    m->n_groups = audience->groups.n;
    m->guests = made->guests;
    m->n_guests = part->rule.n_guests;
    for (size_t i = 0; i < m->n_guests; i++) {
        m->guests[i] = part->rule.guests[i].name;
    }
    return m;
}
