/* Stores the pending parts of channels (views/lifecycle/pending.h). A backlog comes from a recorder
 * of this node, or is adopted from the view when no node has one. It may vanish at any time,
 * because the homes hold the bytes too. */
#include <stdlib.h>

#include "base/fault.h"
#include "base/logging.h"
#include "base/metrics.h"
#include "nodes/services/journal/adoption.h"
#include "nodes/services/recorder/recorder.h"
#include "views/lifecycle/pending.h"

METRIC_STATIC(gauge, backlogs_open, "weir_journal_backlogs",
              "Backlogs of video that this node stores after an end, a takeover or a split.");

struct backlog {
    struct journal_key key;
    struct journals *journals;
    struct recorder *recorder; /* or: */
    struct journal_adoption *adoption;
};

static struct backlog *backlog_of(struct map_link *link)
{
    return container_of(link, struct backlog, key.link);
}

/* NULL: out of memory. */
static struct backlog *backlog_new(struct journals *j, const char *channel)
{
    const struct journal_id id = journal_id_of(channel, JOURNAL_BACKLOG);
    struct backlog *b = calloc(1, sizeof(*b));
    if (b != NULL) {
        b->journals = j;
        journal_insert(&j->backlogs, &b->key, &id);
        metric_add(backlogs_open, 1);
    }
    return b;
}

static void backlog_free(struct backlog *b)
{
    metric_add(backlogs_open, -1);
    map_remove(&b->journals->backlogs, &b->key.link);
    recorder_free(b->recorder);
    journal_adoption_free(b->adoption);
    free(b);
}

/* --- From a recorder --- */

/* Its broadcast was deleted, or the log never got a part. A home adopts what is left. */
static void on_failed(void *data, int status, const char *text)
{
    struct backlog *b = data;
    (void)status;
    log_info("backlog_abandoned", "channel=%s reason=%s", b->key.id.channel, text);
    backlog_free(b);
}

static void on_recorded(void *data)
{
    struct backlog *b = data;
    if (recorder_is_idle(b->recorder)) {
        backlog_free(b);
    }
}

struct recorder *journal_backlog_open(struct journals *j, const char *channel)
{
    if (!views_support(j->node->views, VIEW_LIFECYCLE, channel, PENDING_RULES)) {
        return NULL;
    }
    struct backlog *b = backlog_new(j, channel);
    if (b == NULL) {
        return NULL;
    }
    const struct recorder_events events = {.data = b, .failed = on_failed, .done = on_recorded};
    if (recorder_new_backlog(j->node, channel, &events, &b->recorder) != 0) {
        backlog_free(b);
        return NULL;
    }
    return b->recorder;
}

/* --- From the view --- */

static void on_adopted(void *data, int status)
{
    (void)status; /* what is still pending is adopted again */
    backlog_free(data);
}

void journal_backlog_adopt(struct journals *j, const char *channel, bool is_patient)
{
    if (fault_on("pending_not_adopted")) {
        return;
    }
    struct backlog *b = backlog_new(j, channel);
    if (b == NULL) {
        return;
    }
    if (journal_adoption_of_pending(j, channel, is_patient, on_adopted, b, &b->adoption) != 0) {
        backlog_free(b);
        return;
    }
    log_info("backlog_adopted", "channel=%s", channel);
    journal_adoption_run(b->adoption, NULL);
}

/* --- The service --- */

void journal_backlogs_sweep(struct journals *j)
{
    MAP_FOREACH(it, &j->backlogs)
    {
        struct backlog *b = backlog_of(it);
        if (b->adoption != NULL) {
            journal_adoption_run(b->adoption, NULL);
        } else {
            on_recorded(b); /* one that only got thumbnails has no events */
        }
    }
}

void journal_backlogs_stop(struct journals *j)
{
    MAP_FOREACH(it, &j->backlogs)
    {
        backlog_free(backlog_of(it));
    }
}
