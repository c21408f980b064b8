/* The settings of a channel that ingest uses (channel_settings.h), and its restream targets. Loop
 * thread. */
#ifndef NODES_SITE_STREAM_SETTINGS_H
#define NODES_SITE_STREAM_SETTINGS_H

#include "config/languages.h"
#include "media/rtmp/target.h"
#include "nodes/runtime/role.h"

#define STREAM_TARGET_ID_SIZE 9

/* Audio tracks of the encoder, counted from 0. */
struct stream_tracks {
    uint8_t recorded, restreamed;
    bool has_own_restreamed; /* otherwise it is the recorded one */
};

struct stream_settings {
    char ladder[CONFIG_LADDER_MAX]; /* within what the operator allows now; "": the cluster's */
    enum config_encode encode;      /* in effect: the channel's choice, else the cluster's */
    bool has_own_encode;
    bool placeholder;
    struct stream_tracks tracks;
};

struct stream_target {
    char id[STREAM_TARGET_ID_SIZE];
    bool paused;
    int64_t created_ms;
    struct restream_target to; /* zeroed if it was sealed with another key */
};

/* False until all nodes know these records: none may be written, and none counts. */
bool stream_settings_ready(const struct node *node);
/* The defaults where nothing is stored or readable. */
void stream_settings_get(const struct node *node, const char *channel,
                         struct stream_settings *ret_settings);
/* Replaces an empty ladder with the cluster's. */
void stream_ladder_or_default(const struct config *config, char ladder[CONFIG_LADDER_MAX]);
struct config_languages stream_languages(const struct node *node, const char *channel);
/* False while a node that has just started may lack the owner's choice of tracks. */
bool stream_tracks_are_known(const struct node *node, const char *channel);
/* The oldest targets, oldest first. Returns their number, or an error of the view. */
int stream_targets_get(const struct node *node, const char *channel,
                       struct stream_target ret_targets[CONFIG_TARGETS_MAX]);

#endif
