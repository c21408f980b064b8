#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "proto/messages.h"
#include "published_feed.h"
#include "views/record.h"

#define ENTRIES_MAX 4200
#define RENDITIONS  3
#define PART_US     INT64_C(1000000)

struct lifecycle_feed feed;

static struct {
    struct lifecycle_preview *preview;
    Weir__LifecycleRecord *entries[ENTRIES_MAX];
    unsigned n, n_previewed;
    uint64_t first_msn;
    int64_t first_us;
    struct lane {
        uint64_t step;
        unsigned n_parts;    /* with those of pauses */
        unsigned unrecorded; /* index of its next entry to record, or lower */
        bool is_paused;
    } lanes[RENDITIONS];
} worker;

static void drop_worker(void)
{
    lifecycle_preview_free(worker.preview);
    for (unsigned i = 0; i < worker.n; i++) {
        weir__lifecycle_record__free_unpacked(worker.entries[i], NULL);
    }
    memset(&worker, 0, sizeof(worker));
}

int published_setup(void **state)
{
    (void)state;
    feed_open(&feed);
    feed_rules(&feed, VIEW_RULES_15);
    OK(feed_claim(&feed, "n1", FEED_BROADCAST));
    next_worker();
    return 0;
}

int published_teardown(void **state)
{
    (void)state;
    drop_worker();
    feed_close(&feed);
    return 0;
}

enum verdict open_journal(uint32_t version, uint64_t incarnation)
{
    Weir__JournalMember member = WEIR__JOURNAL_MEMBER__INIT, *members = &member;
    Weir__JournalOpen m = WEIR__JOURNAL_OPEN__INIT;
    member.node = message_text("n1");
    member.incarnation = incarnation;
    m.worker_epoch = feed.worker;
    m.version = version;
    m.n_members = m.quorum = 1;
    m.members = &members;
    return feed_message(&feed, &m.base);
}

enum verdict close_journal(uint32_t version, bool is_complete)
{
    Weir__JournalClose m = WEIR__JOURNAL_CLOSE__INIT;
    m.worker_epoch = feed.worker;
    m.version = version;
    m.is_complete = is_complete;
    return feed_message(&feed, &m.base);
}

void next_worker(void)
{
    drop_worker();
    OK(feed_assign(&feed, feed.session, "n1"));
    OK(open_journal(1, 7));
    worker.first_msn = lifecycle_highest_msn(recorded());
    worker.first_us = recorded()->end_us;
}

/* --- Entries --- */

static void add_entry(const ProtobufCMessage *body)
{
    char key[RECORD_KEY_MAX];
    struct bytes b;
    bytes_init(&b, 1024);
    record_pack(VIEW_LIFECYCLE, FEED_CHANNEL, body, &b, key);
    assert_true(worker.n < ENTRIES_MAX);
    worker.entries[worker.n++] = weir__lifecycle_record__unpack(NULL, b.len, b.data);
    bytes_close(&b);
}

void publish_start(uint32_t rendition, bool discontinuity)
{
    struct lane *l = &worker.lanes[rendition];
    Weir__RenditionStart m = feed_start_of(&feed, rendition, worker.first_msn + (l->n_parts / 2));
    char object[LIFECYCLE_OBJECT_MAX];
    (void)snprintf(object, sizeof(object), "%016llx/%s-%d-%u.mp4",
                   (unsigned long long)recorded()->broadcast.id, m.name, (int)feed.worker,
                   worker.n);
    m.init_object = object;
    m.discontinuity = discontinuity;
    m.paused = l->is_paused;
    m.step = ++l->step;
    add_entry(&m.base);
}

void publish_pause(uint32_t rendition)
{
    worker.lanes[rendition].is_paused = true;
    publish_start(rendition, false);
}

void publish_parts(uint32_t rendition, unsigned n)
{
    struct lane *l = &worker.lanes[rendition];
    char object[LIFECYCLE_OBJECT_MAX];
    if (l->is_paused) {
        l->n_parts = (worker.lanes[0].n_parts - 1) / 2 * 2;
        l->is_paused = false;
    }
    for (unsigned i = 0; i < n; i++, l->n_parts++) {
        const uint64_t msn = worker.first_msn + (l->n_parts / 2);
        Weir__PartCommitted m = feed_part_of(&feed, rendition, msn, l->n_parts % 2);
        (void)snprintf(object, sizeof(object), "%016llx/%s-%d-%d.m4s", FEED_BROADCAST,
                       feed_start_of(&feed, rendition, 0).name, (int)feed.worker, (int)msn);
        m.object = object;
        m.start_us = worker.first_us + (l->n_parts * PART_US);
        m.duration_us = PART_US;
        m.last = m.part == 1;
        m.step = ++l->step;
        add_entry(&m.base);
    }
}

Weir__LifecycleRecord *entry_at(unsigned n)
{
    return worker.entries[n];
}

void record_entries(uint32_t rendition, unsigned n, enum lifecycle_gap_reason unrecorded)
{
    for (struct lane *l = &worker.lanes[rendition]; n > 0 && l->unrecorded < worker.n;) {
        const Weir__LifecycleRecord *e = worker.entries[l->unrecorded++];
        const bool is_part = e->body_case == WEIR__LIFECYCLE_RECORD__BODY_PART_COMMITTED;
        if (is_part && e->part_committed->rendition == rendition) {
            Weir__PartCommitted m = *e->part_committed;
            m.unrecorded = unrecorded;
            m.n_nodes = unrecorded != GAP_NONE ? 0 : m.n_nodes;
            OK(feed_message(&feed, &m.base));
            n--;
        } else if (!is_part && e->rendition_start->rendition == rendition) {
            OK(feed_record(&feed, e));
            n--;
        }
    }
}

void record_all(void)
{
    for (uint32_t i = 0; i < RENDITIONS; i++) {
        record_entries(i, ENTRIES_MAX, GAP_NONE);
    }
}

/* --- States --- */

const struct lifecycle_channel *recorded(void)
{
    return lifecycle_live(feed.views, FEED_CHANNEL);
}

void restart(void)
{
    lifecycle_preview_free(worker.preview);
    worker.preview = NULL;
    feed_reopen(&feed);
}

struct lifecycle_preview *preview(void)
{
    if (worker.preview == NULL || !lifecycle_preview_is_of(worker.preview, recorded())) {
        lifecycle_preview_free(worker.preview);
        assert_int_equal(lifecycle_preview_new(feed.views, recorded(), &worker.preview), 0);
        worker.n_previewed = 0;
    }
    while (worker.n_previewed < worker.n) {
        const Weir__LifecycleRecord *e = worker.entries[worker.n_previewed++];
        int rc = lifecycle_preview_apply(worker.preview, e, feed.now_ms);
        if (rc != VERDICT_DUPLICATE) {
            OK(rc);
        }
    }
    return worker.preview;
}

const struct lifecycle_channel *published(void)
{
    return lifecycle_preview_channel(preview());
}

Weir__PublishedEnd *published_end(void)
{
    static Weir__PublishedEnd end;
    return lifecycle_published_end(published(), feed.now_ms, &end);
}

enum verdict cut_published(int64_t from_ms, int64_t to_ms)
{
    Weir__BroadcastCut m = WEIR__BROADCAST_CUT__INIT;
    m.broadcast_id = recorded()->broadcast.id;
    m.from_ms = from_ms;
    m.to_ms = to_ms;
    m.published = published_end();
    return feed_message(&feed, &m.base);
}

const char *draw(const struct lifecycle_channel *c, uint32_t rendition)
{
    static char text[LIFECYCLE_RING_SEGMENTS + 1];
    const struct lifecycle_rendition *r = lifecycle_rendition_by_id(c, rendition);
    memset(text, 0, sizeof(text));
    for (unsigned i = 0; i < r->n_segments; i++) {
        text[i] = r->segments[i]->unrecorded != GAP_NONE ? '_' : '.';
        if (r->segments[i]->removed) {
            text[i] = 'x';
        }
    }
    return text;
}
