/* Answers the challenges of a camera: Basic, and Digest with MD5 or SHA-2 (RFC 7616). Pure. */
#ifndef MEDIA_INPUT_PULL_RTSP_LOGIN_H
#define MEDIA_INPUT_PULL_RTSP_LOGIN_H

#include "base/bytes.h"
#include "media/source/address.h"

enum rtsp_login_method { RTSP_LOGIN_NONE, RTSP_LOGIN_BASIC, RTSP_LOGIN_DIGEST };

/* Starts zeroed. */
struct rtsp_login {
    enum rtsp_login_method method;
    const char *hash; /* its name in libavutil */
    char algorithm[24], realm[256], nonce[256], opaque[256];
    bool has_qop, has_opaque;
    uint32_t count;
};

/* Chooses among the values of all headers WWW-Authenticate, joined by commas. `choice` counts the
 * supported challenges, and wraps. Basic reveals the password, so it only counts without Digest.
 * Returns their number; with 0, the login is unchanged. */
unsigned rtsp_login_choose(struct rtsp_login *l, const char *challenges, unsigned choice);
/* Appends the header Authorization, if there was a challenge. */
void rtsp_login_put(struct rtsp_login *l, const struct source_address *who, const char *method,
                    const char *url, const char *client_nonce, struct bytes *out);

#endif
