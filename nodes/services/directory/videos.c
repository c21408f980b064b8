/* Passes the videos of all partitions to this node's reader, as fast as it takes them. Those of a
 * served partition come from a subscription. Of any other, one page at a time is fetched. */
#include <string.h>

#include "base/metrics.h"
#include "nodes/services/directory/priv.h"
#include "proto/calls/lists.pb-c.h"

/* A home ends a subscription that is not used, and its histories outgrow an old bookmark. */
#define RENEW_NS UINT64_C(30000000000)

METRIC_STATIC(
    counter, n_read, "weir_homes_directory_videos_read_total",
    "Recordings and clips that this home of the directory has read for its search index.");

/* Empty: the reader needs all videos. */
static ProtobufCBinaryData bookmark_of(const struct directory_part *part)
{
    const ProtobufCBinaryData bookmark = part->directory->bookmarks.of[part->partition];
    return bookmark_is_of(bookmark, part) ? bookmark : (ProtobufCBinaryData){0};
}

static void mark_unread(struct directory_part *part)
{
    struct node_directory *d = part->directory;
    bool was_idle = list_empty(&d->unread_videos);
    if (list_empty(&part->videos.in_unread)) {
        list_push_back(&d->unread_videos, &part->videos.in_unread);
    }
    if (was_idle) {
        d->reader->wake(d->reader->data);
    }
}

/* --- Fetching. After a failure, the next poll of the live channels causes another try --- */

static void on_reply(void *data, int rc, const void *message)
{
    struct directory_part *part = data;
    struct directory_videos *v = &part->videos;
    const Weir__DirectoryReply *reply = message;
    v->page = rc == 0 ? directory_changes_unpack(reply->changes.data, reply->changes.len) : NULL;
    v->has_failed = v->page == NULL;
    if (v->has_failed) {
        return;
    }
    v->must_restart = v->page->source != v->source && !v->page->resumes;
    v->source = v->page->source;
    v->position = v->page->position;
    v->tag = v->page->has_more ? 0 : v->page->videos_tag;
    v->answered_ns = env_now_ns(part->directory->node->env);
    v->n_taken = 0;
    mark_unread(part);
}

static void fetch_if_due(struct directory_part *part)
{
    const struct node *node = part->directory->node;
    struct directory_videos *v = &part->videos;
    bool is_current = v->tag != 0 && v->tag == part->videos_tag &&
                      env_now_ns(node->env) - v->answered_ns < RENEW_NS;
    if (is_current || v->call != NULL || v->page != NULL) {
        return;
    }
    Weir__DirectoryRequest request = WEIR__DIRECTORY_REQUEST__INIT;
    request.partition = part->partition;
    request.source = v->source;
    request.position = v->position;
    request.only_videos = true;
    request.bookmark = bookmark_of(part);
    request.lagging = v->has_failed;
    (void)call_home(node, &request.base, on_reply, part, &v->call);
}

static void drop_page(struct directory_videos *v)
{
    weir__directory_changes__free_unpacked(v->page, NULL);
    v->page = NULL;
}

/* --- Starting and stopping --- */

void directory_videos_check(struct directory_part *part)
{
    if (!part->directory->reads_videos || !part->is_filled) {
        return;
    }
    if (part->input == INPUT_VIEWS) {
        mark_unread(part);
    } else if (part->input == INPUT_HOME) {
        fetch_if_due(part);
    }
}

void directory_videos_renew(struct directory_part *part)
{
    const uint64_t now_ns = env_now_ns(part->directory->node->env);
    if (part->histories != 0 && now_ns - part->videos.answered_ns >= RENEW_NS) {
        directory_videos_check(part);
    }
}

void directory_videos_stop(struct directory_part *part)
{
    struct directory_videos *v = &part->videos;
    list_remove(&v->in_unread);
    directory_unsubscribe(v->subscription);
    call_cancel(&v->call);
    drop_page(v);
    v->source = v->position = v->tag = 0;
}

void directory_videos_reset(struct node_directory *d, bool reads_videos,
                            struct directory_bookmarks *bookmarks)
{
    directory_bookmarks_clear(&d->bookmarks);
    if (bookmarks != NULL) {
        d->bookmarks = *bookmarks;
        *bookmarks = (struct directory_bookmarks){0};
    }
    d->reads_videos = reads_videos;
    for (struct directory_part *part = d->parts; part < d->parts + d->n_parts; part++) {
        directory_videos_stop(part);
        part->videos.is_read = false;
        directory_videos_check(part);
    }
}

bool directory_videos_are_read(const struct node_directory *d)
{
    for (uint32_t p = 0; p < d->n_parts; p++) {
        if (d->parts[p].is_filled && !d->parts[p].videos.is_read) {
            return false;
        }
    }
    return true;
}

bool directory_follows_videos_of(struct node_directory *d, const char *channel)
{
    return directory_part_of(d, channel)->videos.is_read;
}

bool directory_follows_all_videos(const struct node_directory *d)
{
    for (uint32_t p = 0; p < d->n_parts; p++) {
        if (!d->parts[p].videos.is_read) {
            return false;
        }
    }
    return true;
}

/* --- Reading --- */

struct reading {
    struct directory_part *part;
    directory_change_cb cb;
    void *data;
    int rc; /* the first error of cb, which then gets nothing more */
};

static void pass_on(struct reading *r, struct directory_change change)
{
    change.partition = r->part->partition;
    if (r->rc == 0) {
        r->rc = r->cb(r->data, &change);
    }
}

static void pass_restart(struct reading *r)
{
    r->part->videos.must_restart = false;
    r->part->videos.must_sweep = true;
    (void)directory_bookmarks_set(&r->part->directory->bookmarks, r->part->partition, NULL, 0);
    pass_on(r, (struct directory_change){.kind = DIRECTORY_RESTART});
}

/* A home of 0.4 also sends live channels. Any home may still have fewer partitions. */
static int pass_entry(void *reading, const Weir__DirectoryEntry *entry)
{
    struct reading *r = reading;
    if (entry->is_past && directory_part_of(r->part->directory, entry->channel) == r->part) {
        r->part->videos.must_sweep |= entry->restarts_clips != 0;
        metric_add(n_read, 1);
        pass_on(r, (struct directory_change){.kind = DIRECTORY_ENTRY, .entry = entry});
    }
    return 0;
}

static void pass_bookmark(struct reading *r, ProtobufCBinaryData bookmark)
{
    struct directory_bookmarks *all = &r->part->directory->bookmarks;
    const ProtobufCBinaryData *known = &all->of[r->part->partition];
    if (bookmark.len == 0 || bookmark.len > BOOKMARK_BYTES_MAX ||
        (known->len == bookmark.len && memcmp(known->data, bookmark.data, bookmark.len) == 0)) {
        return;
    }
    (void)directory_bookmarks_set(all, r->part->partition, bookmark.data, bookmark.len);
    pass_on(r, (struct directory_change){.kind = DIRECTORY_BOOKMARK, .bookmark = bookmark});
}

/* Without a new bookmark, the previous one stays true. */
static void pass_end(struct reading *r, ProtobufCBinaryData bookmark)
{
    struct directory_videos *v = &r->part->videos;
    if (v->must_sweep) {
        pass_on(r, (struct directory_change){.kind = DIRECTORY_SWEEP});
    }
    pass_bookmark(r, bookmark);
    v->must_sweep = false;
    v->is_read = true;
}

static void pass_served_end(struct reading *r)
{
    struct directory_videos *v = &r->part->videos;
    struct bytes bookmark;
    bytes_init(&bookmark, BOOKMARK_BYTES_MAX);
    directory_subscription_bookmark(v->subscription, &bookmark);
    pass_end(r, (ProtobufCBinaryData){bookmark.len, bookmark.data});
    bytes_close(&bookmark);
    v->answered_ns = env_now_ns(r->part->directory->node->env);
}

static int subscribe(struct reading *r)
{
    struct directory_videos *v = &r->part->videos;
    const int rc = directory_subscribe(r->part, bookmark_of(r->part), false, &v->subscription);
    if (rc == 0 && v->subscription->resumed == NULL) {
        pass_restart(r);
    }
    return rc;
}

static void read_served(struct reading *r)
{
    struct directory_videos *v = &r->part->videos;
    int rc = v->subscription == NULL ? subscribe(r) : 0;
    if (rc == 0) {
        rc = directory_subscription_read(v->subscription, pass_entry, r);
    }
    if (rc < 0) {
        directory_feed_fail(r->part, rc);
    } else if (rc > 0) {
        mark_unread(r->part);
    } else {
        pass_served_end(r);
    }
}

static void read_fetched(struct reading *r)
{
    struct directory_videos *v = &r->part->videos;
    if (v->must_restart) {
        pass_restart(r);
    }
    for (unsigned i = 0; i < DIRECTORY_SLICE_ITEMS && v->n_taken < v->page->n_entries; i++) {
        (void)pass_entry(r, v->page->entries[v->n_taken++]);
    }
    if (v->n_taken < v->page->n_entries) {
        mark_unread(r->part);
        return;
    }
    const bool has_more = v->page->has_more;
    if (!has_more) {
        pass_end(r, v->page->bookmark);
    }
    drop_page(v);
    if (has_more) {
        fetch_if_due(r->part);
    }
}

/* Partitions take turns. */
int directory_videos_read(struct node_directory *d, directory_change_cb cb, void *data)
{
    struct list *link = list_pop(&d->unread_videos);
    if (link == NULL) {
        return 0;
    }
    struct reading r = {
        .part = list_entry(link, struct directory_part, videos.in_unread), .cb = cb, .data = data};
    if (r.part->input == INPUT_HOME) {
        read_fetched(&r);
    } else if (r.part->is_filled) {
        read_served(&r);
    }
    return r.rc < 0 ? r.rc : 1;
}
