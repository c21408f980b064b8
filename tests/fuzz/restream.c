/* The address of a restream target, and its answers. */
#include <string.h>

#include "media/rtmp/client.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const uint8_t handshake[3073] = {3};
    char url[2048] = "rtmp://";
    struct restream_target t = {0};
    struct rtmp_client c;
    memcpy(url + 7, data, size < 2000 ? size : 2000);
    if (restream_target_parse(url, size % 2 ? "" : "key", &t, NULL) == 0) {
        (void)restream_target_is_private(&t);
        (void)restream_target_is_named(&t, url + 7);
    }
    rtmp_client_init(&c, &t);
    int rc = rtmp_client_receive(&c, handshake, sizeof(handshake));
    for (size_t at = 0; rc == 0 && at < size; at += 61) {
        rc = rtmp_client_receive(&c, data + at, size - at < 61 ? size - at : 61);
    }
    rtmp_client_close(&c);
    return 0;
}
