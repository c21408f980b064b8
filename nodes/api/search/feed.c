/*     OPENING --> JUDGING --- the file fits, or has a gap ---> ENTRIES --> FOLLOWING
 *                    |                                            ^
 *                    +--> WAITING --> CHANNELS -------------------+
 *                            ^
 *                            +--- after a failure, or while this node is no home of the directory
 *
 * An event names what a record has changed. It is read later, so the index gets the newest state,
 * and repeating one does no harm. The position is stored only while no event waits.
 *
 * The views are not stored at the same moment as the index. If they start before its position, they
 * repeat their events. If they start behind it, there is a gap: all channels are then compared with
 * the index, which answers meanwhile.
 *
 * Of the videos, ENTRIES reads only the changes behind the file's bookmarks. A partition whose
 * home refuses the bookmark is read completely. */
#include "nodes/api/search/feed.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/backoff.h"
#include "base/fiber/routine.h"
#include "base/logging.h"
#include "base/scheduler.h"
#include "clients/log/binding.h"
#include "nodes/api/search/changes.h"
#include "nodes/site/channel_look.h"
#include "proto/accounts.pb-c.h"
#include "views/store/folder.h"

#define SLICE_ITEMS    32 /* read from the views at once: about a third of a millisecond */
#define POLL_US        50000
#define FULL_US        2000
#define CHANGES_MAX    256   /* waiting for the worker */
#define EVENTS_MAX     65536 /* waiting to be read; more fill the index again */
#define COMPARED_FIRST 1024  /* channels, before an index with a gap answers: all of a small site */
#define RETRY_US       1000000
#define RETRY_MAX_US   600000000
#define SAVE_US        1000000 /* from a record until the position includes it */
#define UPKEEP_MAX_MS  60000

struct search_event {
    struct list link;
    enum { CHANNEL_CHANGED, USER_CHANGED } kind;
    char name[NAME_LEN_MAX + 1];
};

enum stage { OPENING, JUDGING, WAITING, CHANNELS, ENTRIES, FOLLOWING };

struct search_feed {
    const struct node *node;
    struct search_sender sender;
    struct routine routine; /* a run ends when nothing is left to read */
    struct work upkeep;
    struct view_listener accounts, private;
    struct directory_reader reader;
    enum stage stage;
    bool has_index; /* or a file */
    bool is_in_memory, is_save_planned;
    unsigned failures; /* in a row */
    unsigned left;     /* of this slice */
    uint64_t whole_at; /* the worker has all partitions once it has taken so many changes */

    /* The walk over all channels */
    bool is_walking;
    char channel[NAME_LEN_MAX + 1];
    uint64_t n_walked, n_needed; /* before the index answers */

    struct list events;
    unsigned n_events;
    struct search_position heard_from, stored;
    struct directory_bookmarks *bookmarks; /* of the file; the worker's */
};

static void on_upkeep(struct work *work);

static void position_read(const struct search_feed *f, struct search_position *ret)
{
    uint64_t cluster_id = f->node->client != NULL ? client_binding(f->node->client)->id : 0;
    search_position_read(f->sender.views, cluster_id, ret);
}

/* --- Starting again --- */

/* There may be something to read. */
static void wake(struct search_feed *f)
{
    if (f->routine.fiber != NULL) {
        fiber_wake(f->routine.fiber);
    }
    routine_start(&f->routine, 0);
}

static void events_clear(struct search_feed *f)
{
    for (struct list *it = list_pop(&f->events); it != NULL; it = list_pop(&f->events)) {
        free(list_entry(it, struct search_event, link));
    }
    f->n_events = 0;
}

/* If the run itself calls this, its next wait fails. */
static void give_up_run(struct search_feed *f)
{
    events_clear(f);
    f->stage = WAITING;
    if (f->routine.fiber != NULL) {
        fiber_cancel(f->routine.fiber);
    }
}

static void start_again(struct search_feed *f, uint64_t delay_us)
{
    give_up_run(f);
    routine_start(&f->routine, delay_us);
}

static void fail(struct search_feed *f, const char *why)
{
    uint64_t retry_us = backoff(RETRY_US, f->failures++, RETRY_MAX_US);
    log_warn("search_index_failed", "reason=" LOG_Q " retry_ms=%llu", why,
             (unsigned long long)retry_us / 1000);
    start_again(f, retry_us);
}

/* An index in memory that is full tries the disk again. */
static void on_index_failed(void *data, int code, const struct error *why)
{
    struct search_feed *f = data;
    if (f->stage == WAITING) {
        return;
    }
    if (code == WEIR_ENOSPC || code == WEIR_EIO) {
        f->is_in_memory = !f->is_in_memory;
    }
    fail(f, why->text);
}

/* --- The file at the start --- */

static void refuse_file(struct search_feed *f, const char *why)
{
    log_info("search_index_not_resumed", "reason=" LOG_Q, why);
    start_again(f, 0);
}

static void on_opened(void *data, const struct search_position *stored,
                      struct directory_bookmarks *bookmarks, const struct error *why)
{
    struct search_feed *f = data;
    if (f->stage != OPENING) {
        return;
    }
    if (stored == NULL) {
        refuse_file(f, why->text);
        return;
    }
    f->stored = *stored;
    f->bookmarks = bookmarks;
    f->stage = JUDGING;
    wake(f);
}

static void walk_begin(struct search_feed *f, uint64_t n_needed)
{
    f->stage = CHANNELS;
    f->is_walking = true;
    f->channel[0] = '\0';
    f->n_walked = 0;
    f->n_needed = n_needed;
}

static void judge_file(struct search_feed *f)
{
    struct search_position now;
    const char *reason = NULL;
    position_read(f, &now);
    enum search_fit fit = search_position_fit(&f->stored, &f->heard_from, &now, &reason);
    if (fit == SEARCH_UNUSABLE) {
        refuse_file(f, reason);
        return;
    }
    log_info("search_index_resumed", "state=" LOG_Q, reason);
    directory_rewind(f->sender.directory, f->bookmarks);
    f->stage = ENTRIES;
    if (fit == SEARCH_HAS_GAP) {
        walk_begin(f, COMPARED_FIRST);
    }
}

static int begin_index(struct search_feed *f)
{
    f->has_index = true;
    f->stored = (struct search_position){0};
    directory_rewind(f->sender.directory, NULL);
    walk_begin(f, UINT64_MAX);
    return search_send_mark(&f->sender, f->is_in_memory ? SEARCH_RESET_IN_MEMORY : SEARCH_RESET);
}

/* --- Reading in slices. 1: there is more to read; 0: nothing; negative: failed --- */

static int on_channel(void *data, const struct account_channel *channel)
{
    struct search_feed *f = data;
    if (f->left == 0) {
        return 1;
    }
    f->left--;
    f->n_walked++;
    memcpy(f->channel, channel->name, sizeof(f->channel));
    return search_send_channel(&f->sender, channel);
}

static int channels_read(struct search_feed *f)
{
    if (!f->is_walking) {
        return 0;
    }
    int rc = accounts_channels_after(f->sender.views, f->channel, on_channel, f);
    f->is_walking = rc != 0;
    return rc;
}

static int events_read(struct search_feed *f)
{
    int rc = 0;
    for (; f->left > 0 && rc == 0 && f->n_events > 0; f->left--) {
        struct search_event *e = list_entry(list_pop(&f->events), struct search_event, link);
        f->n_events--;
        rc = e->kind == USER_CHANGED ? search_send_channels_of(&f->sender, e->name)
                                     : search_send_channel_named(&f->sender, e->name);
        free(e);
    }
    return rc != 0 ? rc : f->n_events > 0;
}

static int entries_read(struct search_feed *f)
{
    const bool was_whole = directory_follows_all_videos(f->sender.directory);
    const int rc = directory_read(f->sender.directory, search_send_change, &f->sender);
    if (!was_whole) {
        f->whole_at = search_worker_given(f->sender.worker);
    }
    return rc;
}

/* Call it only while no event waits. */
static int save_position(struct search_feed *f)
{
    struct search_position now;
    position_read(f, &now);
    if (search_offsets_exceed(&f->stored.accounts, &now.accounts)) {
        refuse_file(f, "the log has become shorter");
        return 0;
    }
    if (search_position_equals(&f->stored, &now)) {
        return 0;
    }
    f->stored = now;
    return search_send_position(&f->sender, &now);
}

static int complete(struct search_feed *f)
{
    f->stage = FOLLOWING;
    f->is_save_planned = true;
    work_start(&f->upkeep, SAVE_US, on_upkeep);
    return search_send_mark(&f->sender, SEARCH_COMPLETE);
}

static int changes_read(struct search_feed *f)
{
    int rc = entries_read(f);
    if (rc != 0) {
        return rc;
    }
    rc = channels_read(f);
    if (rc != 0) {
        return rc;
    }
    return save_position(f);
}

/* --- A run --- */

/* The file of a former home would keep erased texts. */
static void discard(struct search_feed *f)
{
    if (f->has_index && search_send_mark(&f->sender, SEARCH_DISCARD) == 0) {
        f->has_index = false;
    }
    give_up_run(f);
}

/* Waits at least for the pause or a `wake`, and until a slice may be read. Events come first. */
static int await_slice(struct search_feed *f, uint64_t pause_us)
{
    for (;;) {
        int rc = fiber_sleep(pause_us);
        if (rc != 0) {
            return rc;
        }
        const bool is_kept = directory_is_kept(f->sender.directory);
        /* Before its views are ready, a node may not know its homes. */
        if (!views_ready(f->sender.views) ||
            (is_kept && !directory_is_filled(f->sender.directory))) {
            pause_us = POLL_US;
            continue;
        }
        if (!is_kept) {
            discard(f);
            return WEIR_ECLOSED;
        }
        if (search_worker_changes(f->sender.worker) >= CHANGES_MAX) {
            pause_us = FULL_US;
            continue;
        }
        f->left = SLICE_ITEMS;
        rc = f->stage >= CHANNELS ? events_read(f) : 0;
        if (rc <= 0) {
            return rc;
        }
        pause_us = 0;
    }
}

/* Reads those that the index needs before it answers. */
static int fill_channels(struct search_feed *f)
{
    while (f->stage == CHANNELS) {
        int rc = await_slice(f, 0);
        if (rc != 0) {
            return rc;
        }
        rc = channels_read(f);
        if (rc < 0) {
            return rc;
        }
        if (rc == 0 || f->n_walked >= f->n_needed) {
            f->stage = ENTRIES;
        }
    }
    return 0;
}

static int fill_entries(struct search_feed *f)
{
    uint64_t pause_us = 0;
    for (;;) {
        int rc = await_slice(f, pause_us);
        if (rc != 0) {
            return rc;
        }
        rc = entries_read(f);
        if (rc < 0 || (rc == 0 && directory_videos_are_read(f->sender.directory))) {
            return rc;
        }
        pause_us = rc == 0 ? POLL_US : 0;
    }
}

static int follow(struct search_feed *f)
{
    for (;;) {
        int rc = await_slice(f, 0);
        if (rc != 0) {
            return rc;
        }
        if (search_worker_ready(f->sender.worker)) {
            f->failures = 0;
        }
        rc = changes_read(f);
        if (rc <= 0) {
            return rc;
        }
    }
}

static int resume_or_begin_index(struct search_feed *f)
{
    if (f->stage == WAITING) {
        return begin_index(f);
    }
    judge_file(f);
    return 0;
}

static int fill_and_follow(struct search_feed *f)
{
    int rc = await_slice(f, 0);
    if (rc != 0 || f->stage == OPENING) {
        return rc;
    }
    rc = resume_or_begin_index(f);
    if (rc < 0) {
        return rc;
    }
    rc = fill_channels(f);
    if (rc != 0) {
        return rc;
    }
    rc = fill_entries(f);
    if (rc != 0) {
        return rc;
    }
    rc = complete(f);
    if (rc < 0) {
        return rc;
    }
    return follow(f);
}

static void run(void *feed)
{
    struct search_feed *f = feed;
    const int rc = f->stage == FOLLOWING ? follow(f) : fill_and_follow(f);
    if (rc < 0 && !fiber_is_cancelled()) {
        fail(f, error_name(rc));
    }
}

/* Without memory, the next time asks for the purge. */
static void on_upkeep(struct work *work)
{
    struct search_feed *f = work->data;
    f->is_save_planned = false;
    if (f->stage != FOLLOWING) {
        return;
    }
    int64_t interval_ms = views_erasure_interval_ms(f->sender.views, VIEW_PRIVATE);
    if (search_worker_changes(f->sender.worker) < 2 * CHANGES_MAX) {
        (void)search_send_purge(&f->sender, env_wall_ms(f->node->env), interval_ms);
    }
    wake(f);
    work_start(work, (uint64_t)MIN(interval_ms, UPKEEP_MAX_MS) * 1000, on_upkeep);
}

/* --- Events --- */

/* While it waits there is nothing to change: the walk reads the newest state. */
static void event_add(struct search_feed *f, int kind, const char *name)
{
    if (f->stage == WAITING) {
        return;
    }
    struct search_event *e = f->n_events < EVENTS_MAX ? calloc(1, sizeof(*e)) : NULL;
    if (e == NULL) {
        fail(f, f->n_events < EVENTS_MAX ? "out of memory" : "too many changes at once");
        return;
    }
    e->kind = kind;
    (void)snprintf(e->name, sizeof(e->name), "%s", name);
    list_push_back(&f->events, &e->link);
    if (f->n_events++ == 0 && f->stage == FOLLOWING) {
        wake(f);
    }
}

static struct search_offsets *offsets_of(struct search_position *position, enum view_topic topic)
{
    return topic == VIEW_ACCOUNTS ? &position->accounts : &position->private;
}

/* Each record moves the position. False: it has changed nothing, or the file has it already. */
static bool note_record(struct search_feed *f, const struct view_event *event)
{
    if (f->stage == FOLLOWING && !f->is_save_planned) {
        f->is_save_planned = true;
        work_start(&f->upkeep, SAVE_US, on_upkeep);
    }
    if (f->stage == JUDGING &&
        event->offset < offsets_of(&f->stored, event->topic)->next[event->partition]) {
        return false;
    }
    return event->verdict == VERDICT_OK && event->record != NULL;
}

static void on_accounts(void *data, const struct view_event *event)
{
    const Weir__AccountsRecord *record = event->record;
    const struct account_outcome *outcome = event->outcome;
    if (!note_record(data, event)) {
        return;
    }
    if (record->body_case == WEIR__ACCOUNTS_RECORD__BODY_CHANNEL_CREATE) {
        event_add(data, CHANNEL_CHANGED, record->channel_create->name);
    } else if (record->body_case == WEIR__ACCOUNTS_RECORD__BODY_CHANNEL_UPDATE) {
        event_add(data, CHANNEL_CHANGED, record->channel_update->name);
    } else if (record->body_case == WEIR__ACCOUNTS_RECORD__BODY_EVENT_TITLE) {
        event_add(data, CHANNEL_CHANGED, record->event_title->channel);
    } else if (outcome->standing_changed && outcome->channel != NULL) {
        event_add(data, CHANNEL_CHANGED, outcome->channel);
    } else if (record->body_case == WEIR__ACCOUNTS_RECORD__BODY_USER_CREATE) {
        event_add(data, USER_CHANGED, record->user_create->name);
    } else if (record->body_case == WEIR__ACCOUNTS_RECORD__BODY_USER_DELETE) {
        event_add(data, USER_CHANGED, record->user_delete->user);
    } else if (outcome->standing_changed && outcome->user != NULL) {
        event_add(data, USER_CHANGED, outcome->user);
    }
}

static void on_private(void *data, const struct view_event *event)
{
    char name[NAME_LEN_MAX + 1];
    if (!note_record(data, event)) {
        return;
    }
    if (shown_name_changes(event, name)) {
        event_add(data, USER_CHANGED, name);
    } else if (channel_identity_changes(event, name)) {
        event_add(data, CHANNEL_CHANGED, name);
    }
}

/* The file may already have what a snapshot skips at the start. */
static void on_skipped(void *data, enum view_topic topic, uint32_t partition)
{
    struct search_feed *f = data;
    if (f->stage > JUDGING) {
        start_again(f, 0);
        return;
    }
    struct search_offsets *heard_from = offsets_of(&f->heard_from, topic);
    heard_from->n = views_partitions(f->sender.views, topic);
    heard_from->next[partition] = views_offset(f->sender.views, topic, partition);
}

/* The pause after a failure stays. */
static void on_directory_changed(void *data)
{
    struct search_feed *f = data;
    if (f->stage != WAITING || !f->has_index || !directory_is_kept(f->sender.directory)) {
        wake(f);
    }
}

static bool is_filling(void *data)
{
    struct search_feed *f = data;
    return f->failures == 0 && !search_worker_ready(f->sender.worker);
}

/* --- Starting and stopping --- */

static int start_worker(struct search_feed *f, struct error *err)
{
    const struct search_file file = {
        .kind = &search_index_kind,
        .env = f->node->env,
        .folder = views_folder(f->node->views),
        .keep_free_bytes = (uint64_t)f->node->config->log_free_mib_min << 20,
    };
    const struct search_worker_events events = {
        .data = f, .opened = on_opened, .failed = on_index_failed};
    if (routine_init(f->node->env, &f->routine, "search_index", run, f) != 0 ||
        work_init(f->node->env, &f->upkeep) != 0) {
        return error_set(err, WEIR_ENOMEM, "out of memory");
    }
    return search_worker_new(&file, events, &f->sender.worker, err);
}

int search_feed_new(const struct node *node, struct search_feed **ret_feed, struct error *err)
{
    struct search_feed *f = calloc(1, sizeof(*f));
    if (f == NULL) {
        return error_set(err, WEIR_ENOMEM, "out of memory");
    }
    f->node = node;
    int rc = start_worker(f, err);
    if (rc != 0) {
        routine_close(&f->routine, NULL, NULL);
        work_close(&f->upkeep);
        free(f);
        return rc;
    }
    f->sender.views = node->views;
    f->sender.directory = node->live_channels;
    f->upkeep.data = f;
    f->has_index = true;
    list_init(&f->events);
    position_read(f, &f->heard_from);
    f->private = (struct view_listener){.data = f, .event = on_private, .skipped = on_skipped};
    views_listen(node->views, VIEW_PRIVATE, &f->private);
    f->accounts = (struct view_listener){.data = f, .event = on_accounts, .skipped = on_skipped};
    views_listen(node->views, VIEW_ACCOUNTS, &f->accounts);
    f->reader = (struct directory_reader){
        .data = f, .wake = on_directory_changed, .is_filling = is_filling};
    directory_set_reader(node->live_channels, &f->reader);
    *ret_feed = f;
    return 0;
}

struct search_worker *search_feed_worker(const struct search_feed *f)
{
    return f->sender.worker;
}

/* Searches overtake the changes that wait, such as those of a partition that has just returned. */
bool search_feed_lacks_partition(const struct search_feed *f)
{
    struct search_worker *worker = f->sender.worker;
    return !directory_follows_all_videos(f->sender.directory) ||
           search_worker_given(worker) - search_worker_changes(worker) < f->whole_at;
}

/* Spares the next start a gap, unless much waits. */
static void save_at_end(struct search_feed *f)
{
    f->left = CHANGES_MAX;
    if (f->stage == FOLLOWING && !f->is_walking && views_ready(f->sender.views) &&
        events_read(f) == 0) {
        (void)save_position(f);
    }
}

void search_feed_free(struct search_feed *f, void (*cb)(void *data), void *data)
{
    save_at_end(f);
    directory_set_reader(f->sender.directory, NULL);
    views_unlisten(&f->accounts);
    views_unlisten(&f->private);
    routine_close(&f->routine, NULL, NULL);
    work_close(&f->upkeep);
    events_clear(f);
    search_worker_free(f->sender.worker, cb, data);
    free(f);
}
