#include "nodes/site/channel_look.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "nodes/site/shown_name.h"

const struct channel_setting channel_address_setting = {.name = "address", .type = SETTING_LINE};
const char *const channel_artwork_kinds[] = {"banner", "offline", NULL};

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

json_t *channel_artwork_json(struct views *views, const char *channel)
{
    json_t *urls = json_object();
    for (const char *const *kind = channel_artwork_kinds; *kind != NULL; kind++) {
        char name[PRIVATE_NAME_MAX + 1];
        Weir__PrivateRecord *r = NULL;
        channel_artwork_name(channel, *kind, name);
        if (private_get(views, PRIVATE_BODY(ARTWORK), name, &r) == 0) {
            (void)json_object_set_new(urls, *kind,
                                      json_sprintf("/api/channels/%s/artwork/%s?v=%08" PRIx32,
                                                   channel, *kind, r->artwork->version));
            weir__private_record__free_unpacked(r, NULL);
        }
    }
    return urls;
}

void channel_look_add(const struct node *node, const struct account_channel *channel,
                      json_t *object)
{
    char address[NAME_LEN_MAX + 1];
    channel_address(node, channel->name, address);
    if (strcmp(address, channel->name) != 0) {
        (void)json_object_set_new(object, "address", json_string(address));
    }
    json_t *artwork = channel_artwork_json(node->views, channel->name);
    if (json_object_size(artwork) > 0) {
        (void)json_object_set(object, "artwork", artwork);
    }
    json_decref(artwork);
    shown_name_add(node->views, channel->owner, object, "owner_shown_name");
}
