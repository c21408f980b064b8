#include "nodes/services/stage/outlet.h"

#include <stdlib.h>
#include <string.h>

#include "net/json/text.h"
#include "nodes/runtime/json/build.h"

#define WAITING_MAX  (512U << 10) /* a description for each pair, and some states */
#define FRAME_HEAD   10
#define CLOSE_NORMAL 1000

void stage_outlet_init(struct stage_outlet *outlet, struct ws_conn *socket)
{
    *outlet = (struct stage_outlet){.socket = socket};
    bytes_init(&outlet->frames, WAITING_MAX);
}

void stage_outlet_close(struct stage_outlet *outlet)
{
    bytes_close(&outlet->frames);
    json_decref(outlet->state);
    stage_outlet_init(outlet, NULL);
}

static void hang_up(struct stage_outlet *outlet)
{
    if (outlet->socket != NULL) {
        ws_close(outlet->socket, CLOSE_NORMAL, "");
    }
    stage_outlet_close(outlet);
}

void stage_outlet_flush(struct stage_outlet *outlet)
{
    if (outlet->socket == NULL || outlet->frames.len == 0) {
        return;
    }
    if (ws_blocked(outlet->socket)) {
        ws_want_write(outlet->socket);
        return;
    }
    if (ws_send_raw(outlet->socket, outlet->frames.data, outlet->frames.len)) {
        bytes_reset(&outlet->frames);
    } else {
        hang_up(outlet);
    }
}

void stage_outlet_send(struct stage_outlet *outlet, json_t *message)
{
    char *text = outlet->socket != NULL ? json_to_text(message, JSON_COMPACT) : NULL;
    json_decref(message);
    if (text == NULL) {
        hang_up(outlet);
        return;
    }
    uint8_t head[FRAME_HEAD];
    const size_t len = strlen(text);
    bytes_put(&outlet->frames, head, ws_frame_header(head, len, true));
    bytes_put(&outlet->frames, text, len);
    free(text);
    if (bytes_error(&outlet->frames) != 0) {
        hang_up(outlet);
    } else {
        stage_outlet_flush(outlet);
    }
}

void stage_outlet_send_state(struct stage_outlet *outlet, json_t *state)
{
    if (json_equal(state, outlet->state)) {
        json_decref(state);
        return;
    }
    json_decref(outlet->state);
    outlet->state = json_incref(state);
    stage_outlet_send(outlet, state);
}

void stage_outlet_refuse(struct stage_outlet *outlet, const char *code, const char *text)
{
    stage_outlet_send(outlet, JSON_OBJECT(JSON_TEXT("type", "error"), JSON_TEXT("error", code),
                                          JSON_TEXT("message", text)));
    hang_up(outlet);
}
