#include "nodes/edge/listings/profiles.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "nodes/edge/listings/json.h"
#include "nodes/runtime/json/dump.h"
#include "nodes/site/channel_look.h"
#include "nodes/site/gate/words.h"
#include "nodes/site/shown_name.h"
#include "proto/accounts.pb-c.h"

#define SPARE 1000

struct edge_profiles {
    struct views *views;
    struct view_listener listener, shown_names;
    struct map by_channel, by_owner;
};

static struct edge_profile *find(struct edge_profiles *p, const char *channel)
{
    return MAP_GET(&p->by_channel, channel, struct edge_profile, channel);
}

static void forget(struct edge_profiles *p, struct edge_profile *profile)
{
    if (profile != NULL) {
        map_remove(&p->by_channel, &profile->link);
        map_remove(&p->by_owner, &profile->of_owner);
        free(profile->json);
        free(profile);
    }
}

static void forget_all(struct edge_profiles *p)
{
    MAP_FOREACH(it, &p->by_channel)
    {
        forget(p, container_of(it, struct edge_profile, link));
    }
}

/* They show the owner's display name. */
static void forget_owned(struct edge_profiles *p, const char *owner)
{
    uint32_t hash = map_hash_text(owner);
    struct map_link *it = NULL;
    while ((it = map_find(&p->by_owner, NULL, hash)) != NULL) {
        forget(p, container_of(it, struct edge_profile, of_owner));
    }
}

static void on_event(void *data, const struct view_event *event)
{
    struct edge_profiles *p = data;
    const Weir__AccountsRecord *r = event->record;
    const struct account_outcome *o = event->outcome;
    if (event->verdict != VERDICT_OK || r == NULL || o == NULL) {
        return;
    }
    if (o->channel != NULL) {
        forget(p, find(p, o->channel));
    }
    if (o->user != NULL && (r->body_case == WEIR__ACCOUNTS_RECORD__BODY_USER_CREATE ||
                            r->body_case == WEIR__ACCOUNTS_RECORD__BODY_USER_DELETE)) {
        forget_owned(p, o->user);
    }
}

static void on_private(void *data, const struct view_event *event)
{
    char name[NAME_LEN_MAX + 1];
    if (shown_name_changes(event, name)) {
        forget_owned(data, name);
    } else if (channel_identity_changes(event, name)) {
        forget(data, find(data, name));
    }
}

static void on_skipped(void *data, enum view_topic topic, uint32_t partition)
{
    (void)topic;
    (void)partition;
    forget_all(data);
}

int edge_profiles_new(struct views *views, struct edge_profiles **ret_profiles)
{
    struct edge_profiles *p = calloc(1, sizeof(*p));
    if (p == NULL) {
        return WEIR_ENOMEM;
    }
    p->views = views;
    p->listener = (struct view_listener){.data = p, .event = on_event, .skipped = on_skipped};
    views_listen(views, VIEW_ACCOUNTS, &p->listener);
    p->shown_names = (struct view_listener){.data = p, .event = on_private, .skipped = on_skipped};
    views_listen(views, VIEW_PRIVATE, &p->shown_names);
    *ret_profiles = p;
    return 0;
}

void edge_profiles_free(struct edge_profiles *p)
{
    if (p != NULL) {
        views_unlisten(&p->listener);
        views_unlisten(&p->shown_names);
        forget_all(p);
        free(p);
    }
}

uint64_t edge_category_key(const char *category)
{
    char *normal = words_normal(category);
    uint64_t key = words_digest(normal != NULL ? normal : category);
    free(normal);
    return key;
}

const struct edge_profile *edge_profile(struct edge_profiles *p, const char *channel)
{
    struct account_channel a;
    char display_name[NAME_LEN_MAX + 1];
    struct edge_profile *profile = find(p, channel);
    if (profile != NULL) {
        return profile;
    }
    if (accounts_channel(p->views, channel, &a) != 0) {
        memset(&a, 0, sizeof(a));
    }
    edge_display_name(p->views, a.owner, display_name);
    json_t *json = json_pack("{s:s, s:s, s:s, s:s, s:s, s:o}", "title", a.title, "category",
                             a.category, "language", a.language, "owner", a.owner, "display_name",
                             display_name, "tags", edge_tags_json(&a));
    json = shown_name_add(p->views, a.owner, json, "shown_name");
    json = channel_identity_add(p->views, channel, json);
    char *text = json != NULL ? json_dump_printable(json) : NULL;
    profile = text != NULL ? calloc(1, sizeof(*profile)) : NULL;
    json_decref(json);
    if (profile == NULL) {
        free(text);
        return NULL;
    }
    profile->json = text;
    (void)snprintf(profile->channel, sizeof(profile->channel), "%s", channel);
    memcpy(profile->owner, a.owner, sizeof(profile->owner));
    memcpy(profile->category, a.category, sizeof(profile->category));
    profile->category_key = edge_category_key(a.category);
    memcpy(profile->language, a.language, sizeof(profile->language));
    map_add(&p->by_channel, &profile->link, map_hash_text(profile->channel));
    map_add(&p->by_owner, &profile->of_owner, map_hash_text(profile->owner));
    return profile;
}

void edge_profiles_trim(struct edge_profiles *p, size_t n_live)
{
    if (p->by_channel.n > 2 * n_live + SPARE) {
        forget_all(p);
    }
}
