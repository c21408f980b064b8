/* Finds the URL of a track or session from its attribute "control". Cameras disagree on the base
 * URL and on how to join the two, so the client tries the candidates in turn. The URL only appears
 * in requests: it never changes the connection. Pure. */
#ifndef MEDIA_INPUT_PULL_RTSP_URLS_H
#define MEDIA_INPUT_PULL_RTSP_URLS_H

#include "media/source/address.h"

#define RTSP_URL_MAX (2 * SOURCE_URL_MAX + 1)
#define RTSP_BASES   3

struct rtsp_urls {
    char bases[RTSP_BASES][RTSP_URL_MAX]; /* the likeliest first; the last is that of DESCRIBE */
};

/* `header` is Content-Base or Content-Location (RFC 2326, C.1.1). Absent texts are "". */
void rtsp_urls_init(struct rtsp_urls *u, const char *described, const char *header,
                    const char *session_control);
/* Candidate `n`; there is always a candidate 0. False: there are no more. */
bool rtsp_urls_get(const struct rtsp_urls *u, const char *control, bool is_session, unsigned n,
                   char ret_url[RTSP_URL_MAX]);

#endif
