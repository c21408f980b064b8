/* The sandbox of `weir whip`. It can use its UDP socket and accept TCP connections, but it can't
 * open any. */
#ifndef MEDIA_INPUT_WHIP_CONFINE_H
#define MEDIA_INPUT_WHIP_CONFINE_H

#include "base/error.h"
#include "net/webrtc/connections.h"

/* `*ret_tcp` is NULL unless the process has inherited a listener. */
int whip_confine(unsigned long memory_bytes, struct connections **ret_tcp, struct error *err);

#endif
