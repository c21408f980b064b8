#include "nodes/site/channel_look.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "net/json/grow.h"

#define AVATAR "avatar"

const struct channel_setting channel_address_setting = {.name = "address", .type = SETTING_LINE};
const char *const channel_artwork_kinds[] = {AVATAR, "banner", "offline", NULL};

void channel_address(const struct node *node, const char *channel,
                     char ret_address[NAME_LEN_MAX + 1])
{
    struct setting_value value;
    channel_setting_get(node, &channel_address_setting, channel, &value);
    (void)snprintf(ret_address, NAME_LEN_MAX + 1, "%.*s", NAME_LEN_MAX,
                   name_valid(value.text) ? value.text : channel);
}

void channel_artwork_name(const char *channel, const char *kind,
                          char ret_name[PRIVATE_NAME_MAX + 1])
{
    (void)snprintf(ret_name, PRIVATE_NAME_MAX + 1, "%.25s.%.21s", channel, kind);
}

static json_t *artwork_url(const char *channel, const char *kind, const Weir__PrivateRecord *r)
{
    return json_sprintf("/api/channels/%s/artwork/%s?v=%08" PRIx32, channel, kind,
                        r->artwork->version);
}

json_t *channel_artwork_json(struct views *views, const char *channel)
{
    json_t *urls = json_object();
    for (const char *const *kind = channel_artwork_kinds; *kind != NULL; kind++) {
        char name[PRIVATE_NAME_MAX + 1];
        Weir__PrivateRecord *r = NULL;
        channel_artwork_name(channel, *kind, name);
        if (private_get(views, PRIVATE_BODY(ARTWORK), name, &r) == 0) {
            urls = json_with_field(urls, *kind, artwork_url(channel, *kind, r));
            weir__private_record__free_unpacked(r, NULL);
        }
    }
    return urls;
}

/* Lists keep the identity until a record changes it, so an incomplete view is read too. */
int channel_shown_name(struct views *views, const char *channel,
                       char ret_text[SHOWN_NAME_BYTES_MAX + 1])
{
    char name[PRIVATE_NAME_MAX + 1];
    Weir__PrivateRecord *r = NULL;
    (void)snprintf(name, sizeof(name), "%.25s." CHANNEL_NAME_SETTING, channel);
    int rc = private_get_so_far(views, PRIVATE_BODY(SETTING), name, &r);
    if (rc != 0) {
        return rc;
    }
    (void)snprintf(ret_text, SHOWN_NAME_BYTES_MAX + 1, "%s", r->setting->value);
    weir__private_record__free_unpacked(r, NULL);
    return 0;
}

json_t *channel_identity_add(struct views *views, const char *channel, json_t *object)
{
    char text[SHOWN_NAME_BYTES_MAX + 1], name[PRIVATE_NAME_MAX + 1];
    Weir__PrivateRecord *r = NULL;
    if (channel_shown_name(views, channel, text) == 0) {
        object = json_with_field(object, "channel_shown_name", json_string(text));
    }
    channel_artwork_name(channel, AVATAR, name);
    if (private_get_so_far(views, PRIVATE_BODY(ARTWORK), name, &r) == 0) {
        object = json_with_field(object, "channel_avatar", artwork_url(channel, AVATAR, r));
        weir__private_record__free_unpacked(r, NULL);
    }
    return object;
}

json_t *channel_byline_add(struct views *views, const char *channel, json_t *object)
{
    struct account_channel account;
    if (accounts_channel(views, channel, &account) == 0) {
        object = shown_name_add(views, account.owner, object, "shown_name");
        object = channel_identity_add(views, channel, object);
    }
    return object;
}

bool channel_identity_changes(const struct view_event *event, char ret_channel[NAME_LEN_MAX + 1])
{
    const Weir__PrivateRecord *r = event->record;
    if (event->verdict != VERDICT_OK || r == NULL) {
        return false;
    }
    size_t len = strcspn(r->name, ".");
    if (len > NAME_LEN_MAX) {
        return false;
    }
    const char *suffix = r->name + len;
    (void)snprintf(ret_channel, NAME_LEN_MAX + 1, "%.*s", (int)len, r->name);
    if (r->body_case == PRIVATE_BODY(SETTING)) {
        return strcmp(suffix, "." CHANNEL_NAME_SETTING) == 0;
    }
    return r->body_case == PRIVATE_BODY(ARTWORK) && strcmp(suffix, "." AVATAR) == 0;
}

json_t *channel_look_add(const struct node *node, const struct account_channel *channel,
                         json_t *object)
{
    char address[NAME_LEN_MAX + 1];
    channel_address(node, channel->name, address);
    if (strcmp(address, channel->name) != 0) {
        object = json_with_field(object, "address", json_string(address));
    }
    json_t *artwork = channel_artwork_json(node->views, channel->name);
    if (artwork == NULL || json_object_size(artwork) > 0) {
        object = json_with_field(object, "artwork", json_incref(artwork));
    }
    json_decref(artwork);
    object = channel_identity_add(node->views, channel->name, object);
    object = shown_name_add(node->views, channel->owner, object, "owner_shown_name");
    return object;
}
