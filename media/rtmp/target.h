/* The address and key of another platform, and whether a node may connect to it. Streamers name
 * targets, so only public addresses and the servers in restream.hosts are allowed. Pure. */
#ifndef MEDIA_RTMP_TARGET_H
#define MEDIA_RTMP_TARGET_H

#include <stdbool.h>
#include <stdint.h>

#include "base/error.h"

#define RESTREAM_TEXT_MAX 1024
#define RESTREAM_HOST_MAX 256

struct restream_target {
    bool tls;
    uint16_t port;
    char host[RESTREAM_HOST_MAX];   /* IPv6 in brackets */
    char server[RESTREAM_TEXT_MAX]; /* rtmp://host/app; secret behind shown_len */
    unsigned app_at, shown_len;     /* in `server` */
    char key[RESTREAM_TEXT_MAX];
};

/* With an empty `key`, the last part of the URL's path is the key. Blanks around both are ignored.
 * WEIR_EINVAL: the text is for the streamer, and repeats nothing of the input. */
int restream_target_parse(const char *url, const char *key, struct restream_target *ret_target,
                          struct error *err);
/* True when `hosts` has "host:port", or "host" and the port is the usual one. */
bool restream_target_is_named(const struct restream_target *t, const char *hosts);
/* True when the host is private on its face. Names are checked at each connection
 * (nodes/ingest/restream/sender.h). */
bool restream_target_is_private(const struct restream_target *t);

#endif
