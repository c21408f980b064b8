#include "nodes/api/search/changes.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "nodes/services/directory/findable.h"
#include "nodes/site/audience/right.h"
#include "nodes/site/channel_look.h"
#include "views/accounts/audience.h"

static struct search_change *change_new(enum search_change_kind kind)
{
    struct search_change *c = calloc(1, sizeof(*c));
    if (c != NULL) {
        c->kind = kind;
    }
    return c;
}

static int send_name(const struct search_sender *s, enum search_change_kind kind, const char *name)
{
    struct search_change *c = change_new(kind);
    if (c == NULL) {
        return WEIR_ENOMEM;
    }
    (void)snprintf(c->name, sizeof(c->name), "%s", name);
    search_worker_change(s->worker, c);
    return 0;
}

int search_send_mark(const struct search_sender *s, enum search_change_kind kind)
{
    return send_name(s, kind, "");
}

int search_send_position(const struct search_sender *s, const struct search_position *position)
{
    struct search_change *c = change_new(SEARCH_SET_POSITION);
    struct search_position *copy = malloc(sizeof(*copy));
    if (c == NULL || copy == NULL) {
        free(c);
        free(copy);
        return WEIR_ENOMEM;
    }
    *copy = *position;
    c->position = copy;
    search_worker_change(s->worker, c);
    return 0;
}

int search_send_purge(const struct search_sender *s, int64_t now_ms, int64_t interval_ms)
{
    struct search_change *c = change_new(SEARCH_PURGE);
    if (c == NULL) {
        return WEIR_ENOMEM;
    }
    c->purge.now_ms = now_ms;
    c->purge.interval_ms = interval_ms;
    search_worker_change(s->worker, c);
    return 0;
}

/* --- Channels --- */

/* WEIR_ENOTFOUND: the channel does not belong in the index. */
static int channel_read(const struct search_sender *s, const struct account_channel *channel,
                        struct search_channel *ret)
{
    struct account_audience audience, live;
    struct account_user owner;
    struct shown_name shown = {0};
    int rc = accounts_audience(s->views, channel->name, &audience);
    if (rc == 0) {
        rc = watch_needed_audience(s->views, channel->name, WATCH_LIVE, &live);
    }
    if (rc != 0) {
        return rc;
    }
    if (channel->closed) {
        return WEIR_ENOTFOUND;
    }
    rc = accounts_user(s->views, channel->owner, &owner);
    if (rc != 0) {
        return rc;
    }
    rc = shown_name_get(s->views, &owner, &shown);
    if (rc != 0 && rc != WEIR_ENOTFOUND) {
        return rc;
    }
    rc = channel_shown_name(s->views, channel->name, shown.text);
    if (rc != 0 && rc != WEIR_ENOTFOUND) {
        return rc;
    }
    ret->account = *channel;
    ret->partition = views_partition(s->views, VIEW_ACCOUNTS, channel->name);
    memcpy(ret->display_name, owner.display_name, sizeof(ret->display_name));
    memcpy(ret->shown_name, shown.text, sizeof(ret->shown_name));
    ret->live = directory_live(s->directory, channel->name) != NULL &&
                watch_site_lists_live(s->views, channel->name);
    ret->reach = findable_reach_of(audience.level, AUDIENCE_PUBLIC);
    if (live.level != AUDIENCE_PUBLIC) {
        ret->stream_reach = findable_reach_of(audience.level, live.level);
    }
    /* A suspended channel stays in the index, and is dropped from each response. Its words must not
     * become a category or a suggestion. */
    if (accounts_channel_state(s->views, channel) != ACCOUNT_ACTIVE) {
        ret->account.title[0] = ret->account.category[0] = '\0';
        ret->account.n_tags = 0;
    }
    return 0;
}

int search_send_channel(const struct search_sender *s, const struct account_channel *channel)
{
    struct search_change *c = change_new(SEARCH_SET_CHANNEL);
    int rc = c == NULL ? WEIR_ENOMEM : channel_read(s, channel, &c->channel);
    if (rc != 0) {
        free(c);
        return rc == WEIR_ENOTFOUND ? send_name(s, SEARCH_DELETE_CHANNEL, channel->name) : rc;
    }
    search_worker_change(s->worker, c);
    return 0;
}

int search_send_channel_named(void *sender, const char *name)
{
    const struct search_sender *s = sender;
    struct account_channel channel;
    int rc = accounts_channel(s->views, name, &channel);
    if (rc != 0) {
        return rc == WEIR_ENOTFOUND ? 0 : rc;
    }
    return search_send_channel(s, &channel);
}

int search_send_channels_of(struct search_sender *s, const char *user)
{
    struct account_user u;
    int rc = accounts_user(s->views, user, &u);
    if (rc == WEIR_ENOTFOUND) {
        return send_name(s, SEARCH_DELETE_CHANNELS_OF, user);
    }
    return rc != 0 ? rc : accounts_channels_of(s->views, user, search_send_channel_named, s);
}

/* --- The directory --- */

static int send_broadcast(const struct search_sender *s, uint32_t partition,
                          const Weir__DirectoryEntry *entry)
{
    const size_t description_len = strnlen(entry->description, FINDABLE_DESCRIPTION_MAX);
    const size_t chapters_len = strnlen(entry->chapters, FINDABLE_CHAPTERS_MAX);
    struct search_change *c = calloc(1, sizeof(*c) + description_len + 1 + chapters_len + 1);
    if (c == NULL) {
        return WEIR_ENOMEM;
    }
    c->kind = entry->is_gone ? SEARCH_DELETE_BROADCAST : SEARCH_SET_BROADCAST;
    struct search_broadcast *b = &c->broadcast;
    *b = (struct search_broadcast){.id = entry->broadcast,
                                   .partition = partition,
                                   .reach = entry->reach,
                                   .date_ms = entry->date_ms,
                                   .started_ms = entry->started_ms,
                                   .duration_ms = entry->duration_ms,
                                   .has_thumbnail = entry->has_thumbnail != 0};
    (void)snprintf(b->channel, sizeof(b->channel), "%s", entry->channel);
    (void)snprintf(b->title, sizeof(b->title), "%s", entry->title);
    (void)snprintf(b->category, sizeof(b->category), "%s", entry->category);
    (void)snprintf(b->thumbnail_query, sizeof(b->thumbnail_query), "%s", entry->thumbnail_query);
    b->description = memcpy(c->texts, entry->description, description_len);
    b->chapters = memcpy(c->texts + description_len + 1, entry->chapters, chapters_len);
    search_worker_change(s->worker, c);
    return 0;
}

static int send_clip(const struct search_sender *s, uint32_t partition,
                     const Weir__DirectoryEntry *entry)
{
    bool is_gone = entry->is_gone || entry->json.len > SEARCH_CLIP_JSON_MAX;
    struct search_change *c = change_new(is_gone ? SEARCH_DELETE_CLIP : SEARCH_SET_CLIP);
    if (c == NULL) {
        return WEIR_ENOMEM;
    }
    struct search_clip *clip = &c->clip;
    clip->id = entry->broadcast;
    clip->partition = partition;
    clip->reach = entry->reach;
    clip->created_ms = entry->started_ms;
    (void)snprintf(clip->channel, sizeof(clip->channel), "%s", entry->channel);
    (void)snprintf(clip->title, sizeof(clip->title), "%s", entry->title);
    if (!is_gone) {
        memcpy(clip->json, entry->json.data, entry->json.len);
    }
    search_worker_change(s->worker, c);
    return 0;
}

static int send_partition(const struct search_sender *s, enum search_change_kind kind,
                          uint32_t partition)
{
    struct search_change *c = change_new(kind);
    if (c == NULL) {
        return WEIR_ENOMEM;
    }
    c->partition = partition;
    search_worker_change(s->worker, c);
    return 0;
}

static int send_bookmark(const struct search_sender *s, const struct directory_change *change)
{
    struct search_change *c = change_new(SEARCH_SET_BOOKMARK);
    uint8_t *copy = malloc(change->bookmark.len);
    if (c == NULL || copy == NULL) {
        free(c);
        free(copy);
        return WEIR_ENOMEM;
    }
    memcpy(copy, change->bookmark.data, change->bookmark.len);
    c->bookmark.partition = change->partition;
    c->bookmark.bytes = (ProtobufCBinaryData){change->bookmark.len, copy};
    search_worker_change(s->worker, c);
    return 0;
}

int search_send_change(void *sender, const struct directory_change *change)
{
    const Weir__DirectoryEntry *entry = change->entry;
    if (change->kind == DIRECTORY_BOOKMARK) {
        return send_bookmark(sender, change);
    }
    if (change->kind != DIRECTORY_ENTRY) {
        return send_partition(sender,
                              change->kind == DIRECTORY_SWEEP ? SEARCH_SWEEP : SEARCH_RESTART,
                              change->partition);
    }
    if (!entry->is_past) {
        return search_send_channel_named(sender, entry->channel);
    }
    if (entry->restarts_clips) {
        return send_name(sender, SEARCH_RESTART_CLIPS, entry->channel);
    }
    return findable_is_clip(entry) ? send_clip(sender, change->partition, entry)
                                   : send_broadcast(sender, change->partition, entry);
}
