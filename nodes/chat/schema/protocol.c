#include "nodes/chat/schema/protocol.h"

#include "nodes/chat/command.h"

static enum api_right right_of(const struct command *row)
{
    if ((row->needs & NEEDS_OWNER) == NEEDS_OWNER) {
        return API_OWNER;
    }
    if ((row->needs & NEEDS_MODERATOR) == NEEDS_MODERATOR) {
        return API_MODERATOR;
    }
    return (row->needs & NEEDS_USER) != 0 ? API_USER : API_ANYONE;
}

static bool request_at(size_t i, struct socket_request *ret_request)
{
    for (const struct command *const *table = command_tables; *table != NULL; table++) {
        for (const struct command *row = *table; row->name != NULL; row++) {
            if (i-- > 0) {
                continue;
            }
            *ret_request =
                (struct socket_request){.name = row->name,
                                        .right = right_of(row),
                                        .takes = row->takes,
                                        .returns = row->returns != NULL ? row->returns : "Ack",
                                        .about = row->about};
            return true;
        }
    }
    return false;
}

const struct socket_protocol chat_protocol = {
    .name = CHAT_PROTOCOL,
    .title = "Weir chat",
    .about = "Each text frame is one JSON object, whose `type` names the message. A room has the "
             "name of its channel. Anyone may read; send `auth` before a request that needs a "
             "user. Ignore types and fields that you don't know. /api/openapi.json describes the "
             "HTTP API.",
    .always_takes = TAKES(OPTIONAL("nonce", STRING, .max = CHAT_NONCE_MAX)),
    .request_at = request_at,
    .shapes = chat_shapes,
    .glossary = chat_glossary,
};
