/* The address of a camera or another source, as people type it. A password may contain any
 * character, plainly or as %XX. Cameras also take secrets in paths and queries, so only `origin` is
 * ever shown, and an address with two possible hosts is refused. Pure. */
#ifndef MEDIA_SOURCE_ADDRESS_H
#define MEDIA_SOURCE_ADDRESS_H

#include <stdbool.h>
#include <stdint.h>

#include "base/error.h"

#define SOURCE_URL_MAX   2048
#define SOURCE_HOST_MAX  256
#define SOURCE_LOGIN_MAX 256

enum source_protocol { SOURCE_RTSP, SOURCE_SRT, SOURCE_HLS };

struct source_address {
    enum source_protocol protocol;
    bool tls;
    uint16_t port;
    char host[SOURCE_HOST_MAX];        /* in lower case; IPv6 in brackets */
    char origin[SOURCE_HOST_MAX + 16]; /* scheme://host, and the port if one was given */
    char url[SOURCE_URL_MAX];          /* without the log-in */
    char user[SOURCE_LOGIN_MAX];
    char password[SOURCE_LOGIN_MAX]; /* or the passphrase of SRT */
    char stream_id[513];             /* SRT */
    uint32_t latency_ms;             /* SRT; 0: the default */
};

/* Blanks around it are ignored. WEIR_EINVAL: the text is for the owner, and repeats nothing of the
 * input. */
int source_address_parse(const char *text, struct source_address *ret_address, struct error *err);
/* The same for a URL that a program has written: an "@" in its path is not ambiguous. */
int source_address_of_url(const char *url, struct source_address *ret_address);
/* The same for an address that the source names, in a redirect or a playlist. It must have the same
 * protocol. It gets the log-in of `from` only at the same server. */
int source_address_follow(const struct source_address *from, const char *text,
                          struct source_address *ret_address);
/* True when the host is private on its face, and not in `hosts` (net/outbound/allowed_hosts.h).
 * Names are checked at each connection. */
bool source_address_is_refused(const struct source_address *a, const char *hosts);
/* "rtsp", "srt" or "hls". */
const char *source_protocol_name(enum source_protocol protocol);

/* The value of a header Authorization. */
#define SOURCE_BASIC_MAX 768
void source_address_basic(const struct source_address *a, char ret_value[SOURCE_BASIC_MAX]);

#endif
