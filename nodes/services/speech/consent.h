/* Whether a channel's audio may go to the speech server, and in which language. Loop thread. */
#ifndef NODES_SERVICES_SPEECH_CONSENT_H
#define NODES_SERVICES_SPEECH_CONSENT_H

#include "base/text/cues.h"
#include "nodes/runtime/role.h"

/* The channel's setting `auto_captions`. SPEECH_LIVE includes recordings. */
enum speech_mode { SPEECH_OFF, SPEECH_RECORDINGS, SPEECH_LIVE };
enum speech_mode speech_mode_of(const struct node *node, const char *channel);
const char *speech_mode_name(enum speech_mode mode);

enum speech_obstacle {
    SPEECH_READY,
    SPEECH_NO_SERVER,
    SPEECH_NOT_FINALIZED,
    SPEECH_NO_LANGUAGE,
    SPEECH_PROTECTED,
    SPEECH_OBSTACLES
};
const char *speech_obstacle_name(enum speech_obstacle obstacle);
/* For the channel's editors, with the remedy. */
const char *speech_obstacle_text(enum speech_obstacle obstacle);

/* These two ignore the channel's setting. `broadcast` may be WATCH_LIVE. */
bool speech_has_obstacle(const struct node *node, const char *channel, uint64_t broadcast,
                         enum speech_obstacle obstacle);
/* The first one that applies. It always fills the language; "": the channel has none. */
enum speech_obstacle speech_obstacle_of(const struct node *node, const char *channel,
                                        uint64_t broadcast,
                                        char ret_language[CUE_LANGUAGE_MAX + 1]);

#endif
