/* Keeps a channel offline after a person has ended its broadcast, while its encoder keeps trying.
 *
 * An encoder is known only by its stream key: addresses change, and a proxy hides them. A hold ends
 * when the attempts stop, when the key is replaced, or when the channel's team lifts it. Pulled
 * sources and reruns stay paused until it is lifted.
 *
 * It is stored like two settings of the channel (channel_settings.h), from level 10 of the fold
 * rules on. Each has one kind of writer, so a late attempt can't undo the lifting.
 *
 *   setting        writer  numbers in hex, each followed by a blank
 *   hold           API     1, broadcast, ended_ms, 8 bytes of the key's hash, by staff, lifted
 *   hold_attempts  ingest  1, broadcast, tried_ms, longest_pause_ms, expired
 *
 * The first number is the version; a value with another one is ignored. The log's records have the
 * checksum. Loop thread. */
#ifndef NODES_SITE_HOLD_H
#define NODES_SITE_HOLD_H

#include "nodes/site/channel_settings.h"
#include "views/accounts/accounts.h"

/* Without an attempt. A hold of the staff always lasts so long. */
#define HOLD_MS_MIN INT64_C(60000)

#define HOLD_PAUSE_TEXT                                                                            \
    "The broadcast was ended, so cameras and reruns are paused. To continue, allow streaming "     \
    "under Go live in the web app."

struct hold {
    uint64_t broadcast, key_id;
    int64_t ended_ms;
    bool by_staff, is_lifted;
    int64_t tried_ms, longest_pause_ms;
    bool is_expired; /* a node has seen it lapse */
};

/* No rows of the table: nobody can set them. */
extern const struct channel_setting hold_setting, hold_attempts_setting;

uint64_t hold_key_id(const struct account_channel *channel);
/* The value of hold_setting. */
void hold_encode(const struct hold *hold, struct setting_value *ret_value);
/* From the values of both settings. False: the first is no hold. */
bool hold_decode(const char *text, const char *attempts, struct hold *ret_hold);
/* False: this node has started, and has not read the channel's records yet. */
bool hold_is_known(const struct node *node, const char *channel);
/* False: none is stored. */
bool hold_get(const struct node *node, const char *channel, struct hold *ret_hold);
/* True if it was stored for this end of a broadcast, or for a later one. */
bool hold_covers(const struct hold *hold, uint64_t broadcast, int64_t ended_ms);
/* True if this end has no hold, though its encoder may still be trying. */
bool hold_is_missing(const struct node *node, const char *channel, uint64_t broadcast,
                     int64_t ended_ms);
/* True while only the staff can end it. */
bool hold_is_locked(const struct hold *hold, int64_t now_ms);
bool hold_applies(const struct hold *hold, const struct account_channel *channel, int64_t now_ms);
/* True if it pauses a pulled source or a rerun that was set up at that wall time. */
bool hold_pauses(const struct hold *hold, int64_t configured_ms, int64_t now_ms);
/* Records an encoder's attempt. True: refuse it. This node may have missed attempts before the wall
 * time `available_since_ms`. */
bool hold_attempt(const struct node *node, const struct hold *hold,
                  const struct account_channel *channel, int64_t available_since_ms);
/* Stores that the channel's hold has lapsed, if it has. False: it may still apply. */
bool hold_expire(const struct node *node, const char *channel, int64_t available_since_ms);

#endif
