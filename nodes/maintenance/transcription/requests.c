#include "nodes/maintenance/transcription/requests.h"

#include "nodes/homes/homes.h"
#include "nodes/maintenance/transcription/encoder.h"
#include "nodes/runtime/await.h"
#include "nodes/services/speech/consent.h"
#include "proto/accounts.pb-c.h"
#include "views/captions/speech.h"
#include "views/text.h"

/* Older events come from a view that is folded again. Their recordings may have ended before the
 * channel had the setting. */
#define RECENT_MS 3600000
#define RETRY_US  1000000
#define SCAN_PAGE 100

static bool is_recent(const struct caption_requests *r, int64_t ms)
{
    return ms > env_wall_ms(r->node->env) - RECENT_MS;
}

static void add_candidate(struct caption_requests *r, const char *channel, uint64_t broadcast)
{
    if (r->n_candidates == CAPTION_CANDIDATES_MAX) {
        r->needs_scan = true;
        return;
    }
    struct caption_candidate *c = &r->candidates[r->n_candidates++];
    text_copy(c->channel, sizeof(c->channel), channel);
    c->broadcast = broadcast;
}

/* --- Asking --- */

/* The fold decides. This only keeps most refused requests out of the log. */
static bool lacks_request(struct views *views, const struct caption_candidate *c,
                          const char *language)
{
    struct recording r;
    Weir__Transcription *state = NULL;
    const bool lacks = recording_open(views, c->channel, c->broadcast, &r) == 0 &&
                       transcription_get(&r, &state) == 0 && state->language[0] == '\0' &&
                       transcription_check_request(&r, language) == VERDICT_OK;
    recording_close(&r);
    return lacks;
}

static int ask(const struct node *node, struct caption_candidate c)
{
    char language[CUE_LANGUAGE_MAX + 1];
    enum verdict verdict = VERDICT_OK;
    if (!node_serves_channel(node, c.channel) || speech_mode_of(node, c.channel) == SPEECH_OFF ||
        speech_obstacle_of(node, c.channel, c.broadcast, language) != SPEECH_READY ||
        !lacks_request(node->views, &c, language) ||
        encoder_captions_cover(node->views, c.channel, c.broadcast)) {
        return fiber_pace();
    }
    Weir__TranscriptionRequest m = WEIR__TRANSCRIPTION_REQUEST__INIT;
    m.broadcasts = &c.broadcast;
    m.n_broadcasts = 1;
    m.language = language;
    m.is_first = true;
    return await_submit(node->views, VIEW_LIFECYCLE, c.channel, &m.base, &verdict);
}

static int ask_for_candidates(struct caption_requests *r)
{
    while (r->n_candidates > 0) {
        const struct caption_candidate c = r->candidates[--r->n_candidates];
        const int rc = ask(r->node, c);
        if (rc != 0) {
            add_candidate(r, c.channel, c.broadcast);
            return rc;
        }
    }
    return 0;
}

static int add_if_recent(void *data, const char *channel, const struct lifecycle_broadcast *b)
{
    if (is_recent(data, b->ended_ms)) {
        add_candidate(data, channel, b->id);
    }
    return 0;
}

static int scan(struct caption_requests *r)
{
    struct lifecycle_place place = {0};
    for (int more = 1; more != 0;) {
        more = lifecycle_listed(r->node->views, &place, SCAN_PAGE, add_if_recent, r);
        int rc = more < 0 ? more : ask_for_candidates(r);
        if (rc == 0) {
            rc = fiber_pace();
        }
        if (rc != 0) {
            return rc;
        }
    }
    return 0;
}

static void run(void *data)
{
    struct caption_requests *r = data;
    const bool knows_enough = views_current(r->node->views) && homes_are_known(r->node->homes);
    int rc = knows_enough ? ask_for_candidates(r) : WEIR_EUNAVAILABLE;
    if (rc == 0 && r->needs_scan) {
        r->needs_scan = false;
        rc = scan(r);
        r->needs_scan |= rc != 0;
    }
    if (rc != 0 || r->needs_scan) {
        routine_start(&r->routine, RETRY_US);
    }
}

/* --- Events --- */

static void consider(struct caption_requests *r, const struct view_event *event,
                     const char *channel, uint64_t broadcast)
{
    if (broadcast != 0 && is_recent(r, event->append_ms)) {
        add_candidate(r, channel, broadcast);
        routine_start(&r->routine, 0);
    }
}

static void on_lifecycle(void *data, const struct view_event *event)
{
    const Weir__LifecycleRecord *record = event->record;
    const struct lifecycle_outcome *outcome = event->outcome;
    if (event->verdict != VERDICT_OK) {
        return;
    }
    if (record->body_case == WEIR__LIFECYCLE_RECORD__BODY_UPLOAD_END) {
        consider(data, event, record->channel, record->upload_end->id);
    } else {
        consider(data, event, record->channel,
                 outcome->ended ? outcome->broadcast : outcome->divided);
    }
}

/* A draft is protected, so its audio may have had to wait for its publication. */
static void on_accounts(void *data, const struct view_event *event)
{
    const Weir__AccountsRecord *record = event->record;
    if (event->verdict == VERDICT_OK &&
        record->body_case == WEIR__ACCOUNTS_RECORD__BODY_AUDIENCE_SET) {
        consider(data, event, record->audience_set->channel, record->audience_set->broadcast);
    }
}

static void on_skipped(void *data, enum view_topic topic, uint32_t partition)
{
    struct caption_requests *r = data;
    (void)topic;
    (void)partition;
    r->needs_scan = true;
    routine_start(&r->routine, RETRY_US);
}

int caption_requests_init(struct caption_requests *r, const struct node *node)
{
    const int rc = routine_init(node->env, &r->routine, "caption_requests", run, r);
    if (rc != 0) {
        return rc;
    }
    r->node = node;
    r->n_candidates = 0;
    r->needs_scan = true; /* the last process may have ended between an event and its request */
    r->on_lifecycle =
        (struct view_listener){.data = r, .event = on_lifecycle, .skipped = on_skipped};
    r->on_accounts = (struct view_listener){.data = r, .event = on_accounts};
    views_listen(node->views, VIEW_LIFECYCLE, &r->on_lifecycle);
    views_listen(node->views, VIEW_ACCOUNTS, &r->on_accounts);
    routine_start(&r->routine, 0);
    return 0;
}

void caption_requests_close(struct caption_requests *r, void (*cb)(void *data), void *data)
{
    views_unlisten(&r->on_lifecycle);
    views_unlisten(&r->on_accounts);
    routine_close(&r->routine, cb, data);
}
