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

/* Takes the value of a header WWW-Authenticate, if it is supported and better than the last. */
void rtsp_login_offer(struct rtsp_login *l, const char *challenge);
/* Appends the header Authorization, if there was a challenge. */
void rtsp_login_put(struct rtsp_login *l, const struct source_address *who, const char *method,
                    const char *url, const char *client_nonce, struct bytes *out);

#endif
