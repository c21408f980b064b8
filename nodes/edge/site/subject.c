/* What a page, a preview or a feed is about, read from the views. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/text/utf8.h"
#include "nodes/edge/listings/json.h"
#include "nodes/edge/site/newest.h"
#include "nodes/edge/site/page.h"
#include "nodes/services/video/thumbnail.h"
#include "nodes/site/audience/paywall.h"
#include "nodes/site/audience/right.h"
#include "nodes/site/audience/standing.h"
#include "nodes/site/channel_look.h"
#include "nodes/site/markup.h"
#include "nodes/site/schedule/readers.h"
#include "views/accounts/private.h"
#include "views/accounts/standing.h"
#include "views/recording/collections.h"
#include "views/schedule/link.h"

#define COLLECTION_READ_MAX 100 /* videos, to find one that anybody may see */

/* 404 only if this node has read everything. */
static void not_found(struct edge_subject *s, int rc)
{
    s->status = rc == WEIR_ENOTFOUND && views_ready(s->edge->node->views) ? 404 : 200;
}

/* The page's script asks for the rest. */
static void hide(struct edge_subject *s)
{
    s->channel = (struct account_channel){0};
    s->broadcast = (struct lifecycle_broadcast){0};
    s->info = (struct lifecycle_info){0};
    s->clip = (struct clip){0};
    s->event = (struct schedule_event){0};
    s->live = NULL;
    s->known = false;
    s->is_protected = true;
}

static void read_broadcast(struct edge_subject *s)
{
    struct views *views = s->edge->node->views;
    const char *channel = s->address->channel;
    int rc = lifecycle_broadcast(views, channel, s->address->broadcast, &s->broadcast);
    if (rc == 0 && s->broadcast.ended_ms != 0 && s->broadcast.duration_us == 0) {
        rc = WEIR_ENOTFOUND; /* nothing was committed */
    }
    if (rc != 0) {
        not_found(s, rc);
        s->known = false;
        return;
    }
    (void)lifecycle_info(views, channel, s->address->broadcast, &s->info);
    if (s->info.title[0] == '\0' && s->broadcast.ended_ms == 0) {
        (void)snprintf(s->info.title, sizeof(s->info.title), "%s", s->channel.title);
    }
}

static void read_clip(struct edge_subject *s)
{
    const struct edge_address *a = s->address;
    int rc = clip_get(s->edge->node->views, a->channel, a->clip, &s->clip);
    if (standing_hides_title(s->edge->node->views, a->channel, s->clip.by, s->clip.created_ms)) {
        s->clip.title[0] = '\0';
    }
    (void)snprintf(s->clip_folder, sizeof(s->clip_folder),
                   "/hls/%s/%016" PRIx64 "/clip-%016" PRIx64, a->channel, s->clip.broadcast,
                   a->clip);
    not_found(s, rc);
    s->known = rc == 0;
}

/* 1: the recording lends its title to the event. */
static int name_event(void *data, struct event_place place, uint64_t broadcast)
{
    struct edge_subject *s = data;
    struct views *views = s->edge->node->views;
    struct lifecycle_broadcast b;
    struct lifecycle_info info;
    (void)place;
    if (lifecycle_broadcast(views, s->address->channel, broadcast, &b) != 0 ||
        !watch_broadcast_is_open(views, s->address->channel, broadcast)) {
        return WEIR_ENOTFOUND;
    }
    (void)lifecycle_info(views, s->address->channel, broadcast, &info);
    (void)utf8_printable(s->event.title, sizeof(s->event.title), info.title, strlen(info.title));
    return 1;
}

/* The URL of an erased event still leads to its recordings. */
static void read_event(struct edge_subject *s)
{
    struct event_reader anybody = event_reader_of_anybody(s->edge->node, s->address->channel);
    int rc = event_get(s->edge->node->views, s->address->channel, s->address->event, &s->event);
    if (rc == 0 && !event_reader_reads(&anybody, s->edge->zones, &s->event)) {
        hide(s);
        return;
    }
    if (rc == WEIR_ENOTFOUND &&
        event_broadcasts_before(s->edge->node->views, s->address->channel, s->address->event,
                                (struct event_place){UINT32_MAX, INT64_MAX}, name_event, s) == 1) {
        rc = 0;
    }
    not_found(s, rc);
    s->known = rc == 0;
}

const char *edge_subject_title(const struct edge_subject *s)
{
    if (s->address->collection != 0) {
        return s->collection.title;
    }
    if (s->address->event != 0) {
        return s->event.title;
    }
    return s->address->clip != 0       ? s->clip.title
           : s->address->has_broadcast ? s->info.title
                                       : s->channel.title;
}

static bool is_video(struct views *views, const char *channel, uint64_t id)
{
    struct lifecycle_broadcast b;
    return lifecycle_broadcast(views, channel, id, &b) == 0 && lifecycle_is_recording(&b) &&
           b.trash.offset == 0;
}

/* As in the channel's list, a paywall shows only the title. */
static int take_collection(void *subject, uint64_t id, const Weir__Collection *c)
{
    struct edge_subject *s = subject;
    struct edge_collection *shown = &s->collection;
    struct views *views = s->edge->node->views;
    const char *channel = s->address->channel;
    const bool has_paywall = paywall_is_shown(s->edge->node, channel);
    bool is_for_sale = false;
    (void)id;
    for (size_t i = 0; i < c->n_broadcasts && i < COLLECTION_READ_MAX && shown->cover == 0; i++) {
        const uint64_t video = c->broadcasts[i];
        if (!is_video(views, channel, video)) {
            continue;
        }
        if (watch_broadcast_is_open(views, channel, video)) {
            shown->cover = video;
        } else if (has_paywall && !is_for_sale) {
            is_for_sale = watch_video_tier(views, channel, video, true) > 0;
        }
    }
    if (shown->cover == 0 && !is_for_sale) {
        hide(s);
        return 0;
    }
    (void)utf8_printable(shown->title, sizeof(shown->title), c->title, strlen(c->title));
    if (shown->cover != 0) {
        (void)snprintf(shown->description, sizeof(shown->description), "%s", c->description);
    }
    return 0;
}

static void read_collection(struct edge_subject *s)
{
    const struct edge_address *a = s->address;
    int rc = collection_find(s->edge->node->views, a->channel, a->collection, take_collection, s);
    if (rc != 0) {
        not_found(s, rc);
        s->known = false;
    }
}

/* The channel's title, category and tags are those of its live broadcast. */
static void read_live(struct edge_subject *s)
{
    struct views *views = s->edge->node->views;
    s->hides_live = !watch_broadcast_is_open(views, s->address->channel, WATCH_LIVE);
    if (s->hides_live) {
        s->channel.title[0] = '\0';
        s->channel.category[0] = '\0';
        s->channel.n_tags = 0;
    } else {
        s->live = published_live(s->edge->node, s->address->channel);
    }
}

static void read_author(struct edge_subject *s)
{
    struct views *views = s->edge->node->views;
    char shown[SHOWN_NAME_BYTES_MAX + 1];
    if (channel_shown_name(views, s->channel.name, shown) == 0) {
        shown_name_label(shown, s->channel.name, s->author);
    } else {
        edge_display_name(views, s->channel.owner, s->author);
    }
}

void edge_subject_read(struct edge *e, const struct edge_address *address, const char *site,
                       struct edge_subject *s)
{
    struct views *views = e->node->views;
    *s = (struct edge_subject){.edge = e, .address = address, .site = site, .status = 200};
    s->is_branded = site_name(e->node, s->site_name);
    if (address->place != EDGE_CHANNEL) {
        s->status = address->place == EDGE_NOWHERE ? 404 : 200;
        return;
    }
    int rc = accounts_channel(views, address->channel, &s->channel);
    if (rc != 0) {
        bool plain = !address->embed && !address->dock && !address->has_broadcast;
        if (!plain || !edge_address_is_old(address->channel)) {
            not_found(s, rc);
        }
        return;
    }
    enum account_state state = accounts_channel_state(views, &s->channel);
    bool is_item = address->has_broadcast || address->clip != 0 || address->event != 0 ||
                   address->collection != 0;
    bool says_closed = state == ACCOUNT_CLOSED && !is_item;
    if (!watch_serves(state, false) && !says_closed) {
        s->channel = (struct account_channel){0};
        not_found(s, WEIR_ENOTFOUND);
        return;
    }
    if (watch_is_protected(views, address->channel)) {
        hide(s);
        return;
    }
    s->known = true;
    read_author(s);
    read_live(s);
    if (address->has_broadcast) {
        read_broadcast(s);
    } else if (address->clip != 0) {
        read_clip(s);
    } else if (address->event != 0) {
        read_event(s);
    } else if (address->collection != 0) {
        read_collection(s);
    }
    uint64_t broadcast = address->clip != 0 ? s->clip.broadcast : s->broadcast.id;
    if (s->known && broadcast != 0 &&
        watch_broadcast_is_protected(views, address->channel, broadcast)) {
        hide(s);
    }
}

void edge_subject_put_title(const struct edge_subject *s, struct bytes *out)
{
    const struct edge_address *a = s->address;
    const char *title = edge_subject_title(s);
    if (s->known) {
        markup_put(out, title);
        bytes_printf(out, "%s", title[0] != '\0' ? " - " : "");
        markup_put(out, s->author);
    } else if (a->place == EDGE_CATEGORY) {
        markup_put(out, a->category);
    } else {
        markup_put(out, s->status == 404 ? "Not found" : s->site_name);
    }
}

bool edge_subject_put_description(const struct edge_subject *s, uint64_t broadcast,
                                  struct bytes *out)
{
    Weir__RecordingDetails *details = NULL;
    struct recording r;
    const bool has_one =
        recording_open(s->edge->node->views, s->address->channel, broadcast, &r) == 0 &&
        recording_details_get(&r, &details) == 0 && details->description[0] != '\0';
    if (has_one) {
        markup_put_short(out, details->description, EDGE_DESCRIPTION_MAX);
    }
    recording_close(&r);
    return has_one;
}

bool edge_subject_is_listed(const struct edge_subject *s)
{
    struct views *views = s->edge->node->views;
    const char *channel = s->address->channel;
    const uint64_t broadcast = s->address->clip != 0 ? s->clip.broadcast : s->broadcast.id;
    return s->known && watch_site_lists_channel(views, channel) &&
           (broadcast == 0 || watch_broadcast_is_open(views, channel, broadcast));
}

/* --- Pictures --- */

static bool thumbnail(struct views *views, const char *channel, uint64_t broadcast,
                      struct edge_picture *ret)
{
    struct thumbnail t;
    if (thumbnail_find(views, channel, broadcast, &t) != 0) {
        return false;
    }
    (void)snprintf(ret->path, sizeof(ret->path), "%s", t.path);
    ret->width = t.width;
    ret->height = t.height;
    ret->is_of_video = true;
    return true;
}

struct search {
    struct views *views;
    const char *channel;
    struct edge_picture *picture;
};

/* 1: found. */
static int search_in(void *data, const struct lifecycle_broadcast *b)
{
    struct search *s = data;
    return thumbnail(s->views, s->channel, b->id, s->picture) ? 1 : 0;
}

/* That of its running broadcast, or else of its newest video that has one. */
static bool channel_picture(const struct edge_subject *s, struct edge_picture *ret)
{
    struct search search = {s->edge->node->views, s->address->channel, ret};
    const struct lifecycle_channel *live = lifecycle_live(search.views, search.channel);
    if (live != NULL && watch_broadcast_is_open(search.views, search.channel, live->broadcast.id) &&
        thumbnail(search.views, search.channel, live->broadcast.id, ret)) {
        return true;
    }
    return edge_newest_walk(s, search_in, &search);
}

static bool owner_picture(const struct edge_subject *s, struct edge_picture *ret)
{
    struct account_user u;
    char name[ACCOUNT_PRIVATE_NAME];
    Weir__PrivateRecord *r = NULL;
    struct views *views = s->edge->node->views;
    if (accounts_user(views, s->channel.owner, &u) != 0) {
        return false;
    }
    account_private_name(u.name, u.credential, name);
    if (private_get(views, WEIR__PRIVATE_RECORD__BODY_PICTURE, name, &r) != 0) {
        return false;
    }
    weir__private_record__free_unpacked(r, NULL);
    (void)snprintf(ret->path, sizeof(ret->path), "/api/users/%s/picture", u.name);
    return true;
}

bool edge_subject_picture(const struct edge_subject *s, struct edge_picture *ret)
{
    const char *channel = s->address->channel;
    struct views *views = s->edge->node->views;
    *ret = (struct edge_picture){.width = 0};
    if (!s->known) {
        return false;
    }
    if (s->address->clip != 0) {
        (void)snprintf(ret->path, sizeof(ret->path), "%s/thumb.jpg", s->clip_folder);
        ret->is_of_video = true;
        return true;
    }
    if (s->address->collection != 0) {
        const uint64_t cover = s->collection.cover;
        return (cover != 0 && thumbnail(views, channel, cover, ret)) || owner_picture(s, ret);
    }
    return thumbnail(views, channel, s->broadcast.id, ret) ||
           (!s->address->has_broadcast && channel_picture(s, ret)) || owner_picture(s, ret);
}

bool edge_subject_large_picture(const struct edge_subject *s, struct edge_picture *ret)
{
    struct thumbnail t;
    if (!s->known || s->broadcast.ended_ms == 0 ||
        thumbnail_find(s->edge->node->views, s->address->channel, s->broadcast.id, &t) != 0 ||
        t.is_image) {
        return edge_subject_picture(s, ret);
    }
    *ret = (struct edge_picture){.is_of_video = true};
    thumbnail_poster_path(&t, ret->path);
    return true;
}
