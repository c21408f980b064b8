#include "nodes/services/stage/sockets.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

#include "base/text/strbuf.h"
#include "base/text/url.h"
#include "net/http/view.h"
#include "nodes/services/encoders/page_socket.h"
#include "nodes/services/forwarding/forward.h"
#include "nodes/services/stage/page.h"

#define CONNECTIONS_MAX 16384 /* most are idle sources */
/* Browsers answer these pings even in hidden tabs, whose timers are slowed down. */
#define PING_INTERVAL_MS 5000
/* A socket's note has the site's host, the asked host and the log-in, with a blank between them. */
#define NOTE_SIZE (2 * CONFIG_URL_MAX + PAGE_LOGIN_NOTE_SIZE)

/* --- The note --- */

static void find_host(const char *url, char ret_host[CONFIG_URL_MAX])
{
    const char *authority = url_after_scheme(url);
    const struct url_host host = url_host(authority != NULL ? authority : "");
    if (!str_copy_n(ret_host, CONFIG_URL_MAX, host.name, host.len)) {
        ret_host[0] = '\0';
    }
}

static void write_note(const struct node *node, struct http_exchange *ex, char ret_note[NOTE_SIZE])
{
    char url[CONFIG_URL_MAX];
    char asked_host[CONFIG_URL_MAX] = "";
    char site_host[CONFIG_URL_MAX];
    char login[PAGE_LOGIN_NOTE_SIZE];
    const char *site_url = node->config->site_url;
    if (!http_origin(ex, url, sizeof(url))) {
        url[0] = '\0';
    }
    find_host(site_url[0] != '\0' ? site_url : url, site_host);
    if (!http_view(ex)->is_forwarded && !home_is_forwarded(node, ex)) {
        find_host(url, asked_host);
    }
    page_login_write_note(node, ex, login);
    (void)snprintf(ret_note, NOTE_SIZE, "%s %s %s", site_host, asked_host, login);
}

/* Returns the rest of the note. */
static const char *read_host(const char *note, char ret_host[CONFIG_URL_MAX])
{
    const size_t len = strcspn(note, " ");
    assert(note[len] == ' ');
    (void)snprintf(ret_host, CONFIG_URL_MAX, "%.*s", (int)len, note);
    return note + len + 1;
}

/* --- Sockets --- */

static struct stage_page **page_of(struct ws_conn *socket)
{
    return ws_user(socket);
}

static int on_opened(void *data, struct ws_conn *socket, const char *protocol)
{
    const struct stage_sockets *sockets = data;
    char channel[sizeof("channel=") + NAME_LEN_MAX + 1];
    struct roster_origin origin;
    (void)protocol;
    if (!ws_query(socket, "channel", channel, sizeof(channel)) || !name_valid(channel)) {
        return WEIR_EINVAL;
    }
    const char *rest = read_host(ws_note(socket), origin.site_host);
    const struct pass cookie = page_login_read_note(read_host(rest, origin.asked_host));
    (void)str_shorten(origin.peer, sizeof(origin.peer), "%s", ws_peer(socket));
    *page_of(socket) = stage_page_open(sockets->rooms, socket, channel, &cookie, &origin);
    return *page_of(socket) != NULL ? 0 : WEIR_ENOMEM;
}

static void on_message(void *data, struct ws_conn *socket, const uint8_t *text, size_t n,
                       bool is_binary)
{
    (void)data;
    stage_page_receive(*page_of(socket), text, n, is_binary);
}

static void on_writable(void *data, struct ws_conn *socket)
{
    (void)data;
    stage_page_writable(*page_of(socket));
}

static void on_closed(void *data, struct ws_conn *socket)
{
    (void)data;
    stage_page_closed(*page_of(socket));
}

static int open_server(struct stage_sockets *sockets)
{
    static const char *const protocols[] = {STAGE_PROTOCOL};
    const struct node *node = sockets->rooms->node;
    const struct ws_options options = {.protocols = protocols,
                                       .n_protocols = 1,
                                       .message_max = STAGE_MESSAGE_MAX,
                                       .ping_interval_ms = PING_INTERVAL_MS,
                                       .connections_max = CONNECTIONS_MAX,
                                       .per_address_max = node->config->limits_chat_per_address,
                                       .port = "stage"};
    const struct ws_events events = {.data = sockets,
                                     .user_size = sizeof(struct stage_page *),
                                     .opened = on_opened,
                                     .message = on_message,
                                     .writable = on_writable,
                                     .closed = on_closed};
    return ws_server_new(node->env, &options, &events, &sockets->server, NULL);
}

void stage_sockets_accept(struct stage_sockets *sockets, struct http_exchange *ex)
{
    char note[NOTE_SIZE];
    if ((sockets->server == NULL && open_server(sockets) != 0) ||
        !ws_server_has_room(sockets->server, http_peer(ex))) {
        http_respond_text(ex, 503, "this node has no room for another page of a stage");
        return;
    }
    write_note(sockets->rooms->node, ex, note);
    page_socket_hand_over(sockets->server, ex, note);
}

void stage_sockets_close(struct stage_sockets *sockets, void (*cb)(void *data), void *data)
{
    if (sockets->server != NULL) {
        ws_server_close(sockets->server, cb, data);
    } else {
        cb(data);
    }
}
