/* The ports for IRC, and the route at which clients check their token. */
#include <string.h>

#include "nodes/chat/admission/scope.h"
#include "nodes/chat/irc/irc.h"

static void on_accept(struct env_listener *listener, struct env_stream *stream)
{
    struct chat *chat = env_listener_data(listener);
    (void)ws_server_adopt(chat->ws, stream, env_stream_peer(stream), NULL, 0, NULL);
}

void irc_validate(const struct endpoint_call *call)
{
    struct chat *chat = call->role;
    struct http_exchange *ex = call->ex;
    struct account_identity id;
    char json[256];
    const char *field = http_header(ex, "authorization"),
               *space = field != NULL ? strchr(field, ' ') : NULL;
    int rc = space != NULL ? accounts_by_token(chat->views, space + 1, &id) : WEIR_EAUTH;
    if (rc != 0 && (rc != WEIR_EAUTH || !views_ready(chat->views))) {
        http_respond_text(ex, 503, "tokens cannot be checked now");
    } else if (rc != 0 || !chat_token_allowed(&id)) {
        http_respond_json(ex, 401, "{\"status\":401,\"message\":\"invalid access token\"}");
    } else {
        (void)snprintf(json, sizeof(json),
                       "{\"client_id\":\"weir\",\"login\":\"%s\",\"user_id\":\"%lld\",\"scopes\":["
                       "\"chat:read\"%s]}",
                       id.user.name, (long long)irc_id(id.user.name),
                       chat_token_may_write(&id) ? ",\"chat:edit\"" : "");
        http_respond_json(ex, 200, json);
    }
}

int irc_start(struct chat *chat, struct error *err)
{
    const struct node *node = chat->node;
    const struct config_address *at[] = {&node->config->listen_irc, &node->config->listen_ircs};
    int rc = 0;
    for (unsigned i = 0; i < 2 && rc == 0; i++) {
        if (at[i]->port != 0) {
            rc = env_listen(i == 0 ? node->env : node->public_sockets, at[i]->host, at[i]->port,
                            on_accept, chat, &chat->irc_ports[i], err);
        }
    }
    return rc;
}

void irc_reconnect_all(struct chat *chat)
{
    LIST_FOREACH(it, &chat->ircs)
    {
        irc_say(list_entry(it, struct irc, link), ":" IRC_SERVER " RECONNECT");
    }
}

void irc_stop(struct chat *chat)
{
    for (unsigned i = 0; i < 2; i++) {
        if (chat->irc_ports[i] != NULL) {
            env_listener_close(chat->irc_ports[i]);
        }
    }
    irc_reconnect_all(chat);
}
