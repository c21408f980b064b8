#include "nodes/api/notify/notifier.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "net/json/text.h"
#include "nodes/runtime/json/build.h"
#include "nodes/site/branding.h"
#include "nodes/site/channel_look.h"
#include "views/accounts/private.h"

#define PUSHES_AT_ONCE 64
#define MAILS_AT_ONCE  4
#define NEW_MS         120000 /* a broadcast is offered with each of its first segments */
#define BREAK_MS       600000 /* an encoder that returns so soon from a camera is no news */
#define DECIDED_MS     10000  /* by then, a show was offered if it is news */

/* True if the show is only a change between camera and encoder, which may happen often. */
static bool is_continuation(struct views *views, const struct lifecycle_channel *live)
{
    struct lifecycle_broadcast before;
    if (live->show == live->first_broadcast) {
        return false;
    }
    const uint64_t id = lifecycle_neighbour(views, live->name, live->show, LIFECYCLE_BEFORE);
    if (id == 0 || lifecycle_broadcast(views, live->name, id, &before) != 0) {
        /* Unrecorded video is erased after it has left the live playlist. */
        return live->part_ms - live->broadcast.since_ms > DECIDED_MS;
    }
    if (lifecycle_is_rerun(&before) || (id == live->first_broadcast && before.duration_us == 0)) {
        return false;
    }
    return live->broadcast.is_camera || before.ended_ms - before.since_ms < BREAK_MS;
}

static bool continues_show(struct views *views, const struct lifecycle_channel *live, uint64_t show)
{
    struct lifecycle_broadcast first;
    return is_continuation(views, live) &&
           lifecycle_broadcast(views, live->name, show, &first) == 0 &&
           first.started_ms >= live->since_ms;
}

const struct lifecycle_channel *notifier_broadcast(struct views *views, const char *channel,
                                                   uint64_t broadcast)
{
    const struct lifecycle_channel *live = lifecycle_live(views, channel);
    if (live == NULL || live->part_ms == 0 || lifecycle_is_rerun(&live->broadcast)) {
        return NULL;
    }
    return live->show == broadcast || continues_show(views, live, broadcast) ? live : NULL;
}

void notifier_channel(struct api *api, const char *name, struct notify_channel *ret_channel)
{
    struct account_channel ch;
    struct account_user owner;
    struct shown_name shown;
    struct views *views = api->node->views;
    *ret_channel = (struct notify_channel){0};
    (void)snprintf(ret_channel->display_name, sizeof(ret_channel->display_name), "%s", name);
    shown_name_label("", name, ret_channel->label);
    if (accounts_channel(views, name, &ch) != 0) {
        return;
    }
    (void)snprintf(ret_channel->title, sizeof(ret_channel->title), "%s", ch.title);
    (void)snprintf(ret_channel->category, sizeof(ret_channel->category), "%s", ch.category);
    if (accounts_user(views, ch.owner, &owner) == 0 && strcasecmp(owner.display_name, name) == 0) {
        (void)snprintf(ret_channel->display_name, sizeof(ret_channel->display_name), "%s",
                       owner.display_name);
    }
    if (channel_shown_name(views, name, shown.text) == 0 ||
        shown_name_of(views, ch.owner, &shown)) {
        memcpy(ret_channel->shown_name, shown.text, sizeof(shown.text));
    }
    shown_name_label(ret_channel->shown_name, ret_channel->display_name, ret_channel->label);
}

char *notifier_push_text(struct api *api, const char *channel, json_t *members)
{
    struct notify_channel about;
    char logo[SITE_IMAGE_PATH_SIZE];
    notifier_channel(api, channel, &about);
    json_t *json = JSON_OBJECT(
        JSON_TEXT("channel", channel), JSON_TEXT("display_name", about.display_name),
        JSON_TEXT_IF_ANY("shown_name", about.shown_name[0] != '\0' ? about.shown_name : NULL),
        JSON_TEXT_IF_ANY("icon", site_image_path(api->node, SITE_LOGO, logo) ? logo : NULL));
    char *text = json_object_update(json, members) == 0 ? json_to_text(json, JSON_COMPACT) : NULL;
    json_decref(members);
    json_decref(json);
    return text;
}

int notify_offer_live(void *notifier, const struct lifecycle_channel *live)
{
    const struct notifier *n = notifier;
    if (is_continuation(n->api->node->views, live)) {
        return 0;
    }
    return task_offer(n->walks, live->name, live->show);
}

static void on_lifecycle(void *data, const struct view_event *event)
{
    const struct notifier *n = data;
    const Weir__LifecycleRecord *r = event->record;
    if (event->verdict != VERDICT_OK ||
        r->body_case != WEIR__LIFECYCLE_RECORD__BODY_PART_COMMITTED ||
        r->part_committed->rendition != 0 || r->part_committed->part != 0) {
        return;
    }
    const struct lifecycle_channel *live = lifecycle_live(n->api->node->views, r->channel);
    const int64_t waited_ms = r->part_committed->waited_ms; /* for the disks */
    if (live != NULL && live->part_ms - waited_ms - live->broadcast.since_ms < NEW_MS) {
        (void)notify_offer_live(data, live);
    }
}

/* A node of data format 2 shows only with these records that it works on a broadcast. */
static void on_private(void *data, const struct view_event *event)
{
    const struct notifier *n = data;
    const Weir__PrivateRecord *r = event->record;
    if (event->verdict == VERDICT_OK && r->body_case == PRIVATE_BODY(LIVE) &&
        notifier_broadcast(n->api->node->views, r->name, r->live->broadcast) != NULL) {
        (void)task_offer_later(n->walks, r->name, r->live->broadcast);
    }
}

int notifier_new(struct api *api, struct notifier **ret_notifier, struct error *err)
{
    struct notifier *n = calloc(1, sizeof(*n));
    if (n == NULL) {
        return error_set(err, WEIR_ENOMEM, "notifications: out of memory");
    }
    *ret_notifier = n;
    n->api = api;
    problem_notices_init(&n->notices, api);
    n->lifecycle = (struct view_listener){.data = n, .event = on_lifecycle};
    n->private = (struct view_listener){.data = n, .event = on_private};
    views_listen(api->node->views, VIEW_LIFECYCLE, &n->lifecycle);
    views_listen(api->node->views, VIEW_PRIVATE, &n->private);
    n->sender = push_sender_new(api);
    n->pushes = transfer_lane_new(api->node->transfers, PUSHES_AT_ONCE, UINT32_MAX);
    n->mails = transfer_lane_new(api->node->transfers, MAILS_AT_ONCE, UINT32_MAX);
    if (n->sender == NULL || n->pushes == NULL || n->mails == NULL) {
        return error_set(err, WEIR_ENOMEM, "notifications: out of memory");
    }
    int rc = task_queue_new(api->node, &notify_walk_work, n, &n->walks, err);
    return rc == 0 ? task_queue_new(api->node, &notify_again_work, n, &n->repeats, err) : rc;
}

void notifier_stop(struct notifier *n)
{
    if (n == NULL) {
        return;
    }
    problem_notices_close(&n->notices);
    views_unlisten(&n->lifecycle);
    views_unlisten(&n->private);
    api_stop_queue(n->api, n->walks);
    api_stop_queue(n->api, n->repeats);
}

void notifier_free(struct notifier *n)
{
    if (n != NULL) {
        push_sender_free(n->sender);
        free(n);
    }
}
