/* What a page sends on the WebSocket of a stage (docs/internals/stage.md). Each message is a JSON
 * object. Unknown members are ignored, so that a newer page can add some. Pure. */
#ifndef NODES_SERVICES_STAGE_MESSAGES_H
#define NODES_SERVICES_STAGE_MESSAGES_H

#include <jansson.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define STAGE_PROTOCOL       "weir.stage.v1"
#define STAGE_MESSAGE_MAX    (32U << 10)
#define STAGE_CREDENTIAL_MAX 64 /* characters of a browser's ufrag or password */

enum stage_message_type {
    STAGE_MESSAGE_HELLO,
    STAGE_MESSAGE_STATUS,
    STAGE_MESSAGE_DESCRIPTION,
    STAGE_MESSAGE_RESTART,
    STAGE_MESSAGE_PING,
};

enum stage_role { STAGE_AS_HOST, STAGE_AS_SPEAKER, STAGE_AS_SOURCE };

struct stage_status {
    bool has_camera, has_microphone;
    bool mixes; /* the page wants video of full size */
};

/* Only the members of its type are set. */
struct stage_message {
    enum stage_message_type type;
    json_t *json; /* owns the texts */

    enum stage_role role;
    const char *secret; /* a key, or the host's token; "": the host's cookie counts */
    uint32_t seat;      /* of a source */

    struct stage_status status;

    const char *pair; /* also of a restart */
    const char *sdp;  /* not checked */
    const char *ufrag, *password;
};

/* WEIR_EPROTO, also if memory is short. After a success, the caller closes the message. */
int stage_message_read(const uint8_t *text, size_t n, struct stage_message *ret_message);
void stage_message_close(struct stage_message *message);

#endif
