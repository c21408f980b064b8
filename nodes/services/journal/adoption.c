#include "nodes/services/journal/adoption.h"

#include <inttypes.h>
#include <stdlib.h>

#include "base/logging.h"
#include "nodes/services/journal/protocol/settler.h"
#include "nodes/services/recorder/recorder.h"
#include "store/priority.h"
#include "views/record.h"

#define FETCHES_MAX 8
#define PASSES      3
#define PATIENCE_MS JOURNAL_SLOW_PATIENCE_MS /* without any bytes; then no further fetch begins */

struct adopted {
    struct journal_adoption *adoption;
    struct journal_item *item;
};

struct journal_adoption {
    struct journals *journals; /* NULL: it is freed after its last fetch */
    struct journal_id id;
    journal_adoption_cb cb;
    void *data;
    const struct journal_nodes *alive;
    struct env_defer step;
    struct recorder *recorder; /* once the fetches have ended */
    /* A pass begins with the newest entry, because members drop the oldest bytes first. */
    size_t n_unvisited;
    unsigned n_passes, n_fetches;
    bool has_misses, has_slow_holder; /* in this pass */
    uint64_t progress_ms;
    size_t n;
    struct adopted entries[];
};

static void on_step(struct env_defer *defer);

void journal_adoption_free(struct journal_adoption *a)
{
    if (a == NULL) {
        return;
    }
    env_defer_cancel(&a->step);
    recorder_free(a->recorder);
    for (size_t i = 0; i < a->n; i++) {
        journal_item_free(a->entries[i].item);
    }
    a->journals = NULL;
    if (a->n_fetches == 0) {
        free(a);
    }
}

static int copy_entry(struct journal_adoption *a, const Weir__JournalEntry *entry,
                      const struct journal_steps *in_view)
{
    struct journal_item *item = NULL;
    int rc = journal_item_new(entry->record.data, entry->record.len, &item);
    if (rc != 0) {
        return rc;
    }
    if (item->entry.step <= journal_steps_get(in_view, item->entry.rendition)) {
        journal_item_free(item);
        return 0;
    }
    a->entries[a->n++] = (struct adopted){a, item};
    if (entry->init.len == 0) {
        return 0;
    }
    item->body = http_body_copy(entry->init.data, entry->init.len);
    return item->body != NULL ? 0 : WEIR_ENOMEM;
}

int journal_adoption_new(struct journals *j, const struct journal_id *id,
                         const Weir__JournalSealReply *tail, journal_adoption_cb cb, void *data,
                         struct journal_adoption **ret_adoption)
{
    struct journal_adoption *a = malloc(sizeof(*a) + tail->n_entries * sizeof(a->entries[0]));
    struct journal_steps in_view;
    if (a == NULL) {
        return WEIR_ENOMEM;
    }
    *a =
        (struct journal_adoption){.journals = j, .id = *id, .cb = cb, .data = data, .step.data = a};
    journal_view_steps(journal_in_view(j, id), &in_view);
    for (size_t i = 0; i < tail->n_entries; i++) {
        int rc = copy_entry(a, tail->entries[i], &in_view);
        if (rc != 0) {
            journal_adoption_free(a);
            return rc;
        }
    }
    *ret_adoption = a;
    return 0;
}

/* --- Entries that the fold refuses --- */

/* Otherwise the entry's verdict may only mean that the view is behind. */
static bool has_predecessors(const struct lifecycle_channel *c, const struct journal_item *item)
{
    const struct lifecycle_rendition *r = lifecycle_rendition_by_id(c, item->entry.rendition);
    return item->entry.step == (r != NULL ? r->step : 0) + 1 &&
           strtoull(item->range.object, NULL, 16) == c->broadcast.id;
}

/* a->n: there is none, or the view can't tell. */
static size_t first_refused(const struct journal_adoption *a, struct lifecycle_preview *preview)
{
    const int64_t now_ms = env_wall_ms(a->journals->node->env);
    for (size_t i = 0; i < a->n; i++) {
        const struct journal_item *item = a->entries[i].item;
        int rc = lifecycle_preview_apply(preview, item->record, now_ms);
        if (rc != VERDICT_OK && rc != VERDICT_DUPLICATE) {
            return rc > 0 && has_predecessors(lifecycle_preview_channel(preview), item) ? i : a->n;
        }
    }
    return a->n;
}

/* Every home's preview stops at a refused entry. So nothing from there on was served unless the log
 * has it, and the journal is complete without it. False: nothing was dropped. */
static bool drop_refused(struct journal_adoption *a)
{
    const struct lifecycle_channel *c = journal_in_view(a->journals, &a->id);
    struct lifecycle_preview *preview = NULL;
    if (c == NULL || lifecycle_preview_new(a->journals->node->views, c, &preview) != 0) {
        return false;
    }
    const size_t n_kept = first_refused(a, preview);
    lifecycle_preview_free(preview);
    if (n_kept == a->n) {
        return false;
    }
    const struct journal_entry *e = &a->entries[n_kept].item->entry;
    log_warn("journal_entry_refused", "channel=%s rendition=%u segment=%" PRIu64 " kind=%s",
             a->id.channel, e->rendition, e->msn, e->is_start ? "start" : "part");
    while (a->n > n_kept) {
        journal_item_free(a->entries[--a->n].item);
    }
    return true;
}

/* --- Recording --- */

static void on_failed(void *data, int status, const char *text)
{
    struct journal_adoption *a = data;
    (void)text;
    a->cb(a->data, status == WEIR_EPROTO && drop_refused(a) ? WEIR_EBUSY : status);
}

static void on_recorded(void *data)
{
    const struct journal_adoption *a = data;
    if (recorder_is_idle(a->recorder)) {
        a->cb(a->data, 0);
    }
}

static void on_gap(void *data, enum lifecycle_gap_reason reason)
{
    (void)data; /* the recording shows it; there is no encoder to warn */
    (void)reason;
}

static int record_item(struct journal_adoption *a, struct journal_item *item)
{
    struct journal_nodes nodes = {0};
    union journal_record record;
    const void *message = NULL;
    struct http_body *body = item->body;
    if (body != NULL) { /* so that no put waits for the node that has failed */
        journal_nodes_add(&nodes, a->journals->node->self->name);
        for (unsigned i = 0; i < a->alive->n; i++) {
            journal_nodes_add(&nodes, a->alive->names[i]);
        }
    }
    (void)record_case(&item->record->base, &message);
    journal_record_copy(message, &nodes, &record);
    if (body == NULL && !item->entry.is_start) {
        record.part.unrecorded = GAP_LOST;
    }
    item->body = NULL;
    return recorder_add(a->recorder, &record.base, body, NULL);
}

static int record_all(struct journal_adoption *a)
{
    const struct recorder_events events = {
        .data = a, .failed = on_failed, .done = on_recorded, .gap = on_gap};
    int rc =
        recorder_new(a->journals->node, a->id.channel, a->id.worker_epoch, &events, &a->recorder);
    for (size_t i = 0; rc == 0 && i < a->n; i++) {
        rc = record_item(a, a->entries[i].item);
    }
    if (rc != 0) {
        return rc;
    }
    recorder_start(a->recorder);
    recorder_flush(a->recorder);
    return 0;
}

/* --- Fetching --- */

static void on_fetched(void *data, int status, struct http_body *body)
{
    const struct adopted *entry = data;
    struct journal_adoption *a = entry->adoption;
    a->n_fetches--;
    if (a->journals == NULL) {
        if (a->n_fetches == 0) {
            free(a);
        }
        return;
    }
    if (status == 0) {
        entry->item->body = http_body_ref(body);
        a->progress_ms = journal_now_ms(a->journals);
    } else {
        a->has_misses = true;
        a->has_slow_holder |= status == WEIR_EUNAVAILABLE;
    }
    env_defer(a->journals->node->env, &a->step, on_step);
}

/* False: this node is too busy now. */
static bool fetch(struct journal_adoption *a, struct adopted *entry)
{
    const struct node *node = a->journals->node;
    struct journal_item *item = entry->item;
    struct store_range range = item->range;
    if (item->body == NULL) {
        item->body = store_cached(node->store, range.object, range.position, range.size);
    }
    if (item->body != NULL || journal_now_ms(a->journals) >= a->progress_ms + PATIENCE_MS) {
        return true;
    }
    range.nodes = a->alive->names;
    range.n_nodes = a->alive->n;
    int rc = store_fetch_live(node->store_cluster, &range, on_fetched, entry, NULL);
    if (rc == WEIR_EBUSY || rc == WEIR_ENOMEM) {
        a->progress_ms = journal_now_ms(a->journals);
        return false;
    }
    a->n_fetches += rc == 0;
    return true;
}

static bool needs_another_pass(const struct journal_adoption *a)
{
    return a->n_passes == 0 || a->has_slow_holder || (a->has_misses && a->n_passes < PASSES);
}

static void on_step(struct env_defer *defer)
{
    struct journal_adoption *a = defer->data;
    while (a->n_unvisited > 0 && a->n_fetches < FETCHES_MAX &&
           fetch(a, &a->entries[a->n_unvisited - 1])) {
        a->n_unvisited--;
    }
    if (a->n_unvisited > 0 || a->n_fetches > 0 || needs_another_pass(a)) {
        return;
    }
    (void)drop_refused(a);
    int rc = record_all(a);
    if (rc != 0 || a->n == 0) {
        a->cb(a->data, rc);
    }
}

void journal_adoption_run(struct journal_adoption *a, const struct journal_nodes *alive)
{
    if (a->recorder != NULL || a->n_fetches > 0) {
        return;
    }
    if (a->n_passes == 0) {
        a->alive = alive;
        a->progress_ms = journal_now_ms(a->journals);
    }
    if (a->n_unvisited == 0 && needs_another_pass(a)) {
        a->n_passes++;
        a->n_unvisited = a->n;
        a->has_misses = a->has_slow_holder = false;
    }
    env_defer(a->journals->node->env, &a->step, on_step);
}

void journal_adoption_hurry(struct journal_adoption *a)
{
    if (journal_adoption_is_recording(a)) {
        recorder_hurry(a->recorder);
    }
}

bool journal_adoption_is_recording(const struct journal_adoption *a)
{
    return a != NULL && a->recorder != NULL;
}
