/* The commands of IRC. */
#include <string.h>
#include <strings.h>

#include "base/text/strbuf.h"
#include "net/json/grow.h"
#include "nodes/chat/irc/order.h"

#define CAPABILITIES "twitch.tv/tags twitch.tv/commands twitch.tv/membership"
#define ANONYMOUS    "justinfan"

/* --- Log-in. Its commands come in any order. --- */

static void try_login(struct irc *irc, bool complete)
{
    if (irc->registered || irc->nick[0] == '\0') {
        return;
    }
    if (strncmp(irc->nick, ANONYMOUS, strlen(ANONYMOUS)) == 0) {
        irc_welcome(irc);
    } else if (irc->password[0] != '\0' || complete) {
        json_t *auth = json_pack("{s:s, s:s}", "type", "auth", "token", irc->password);
        (void)irc_request_add(irc, auth, NULL, "");
    }
}

static void on_pass(struct irc *irc, struct irc_line *line)
{
    const char *token = line->params[0] + (strncasecmp(line->params[0], "oauth:", 6) == 0 ? 6 : 0);
    if (irc->registered) {
        return;
    }
    (void)snprintf(irc->password, sizeof(irc->password), "%s",
                   strlen(token) < sizeof(irc->password) ? token : "?");
    try_login(irc, false);
}

static void on_nick(struct irc *irc, struct irc_line *line)
{
    const char *nick = irc_name(line->params[0]);
    if (!irc->registered) { /* a token's user replaces it */
        (void)snprintf(irc->nick, sizeof(irc->nick), "%s", name_valid(nick) ? nick : "*");
        try_login(irc, false);
    }
}

static void on_user(struct irc *irc, struct irc_line *line)
{
    (void)line;
    try_login(irc, true);
}

static void request_capabilities(struct irc *irc, const char *list)
{
    static const struct {
        const char *name;
        uint8_t bit;
    } known[] = {{"twitch.tv/tags", FORMAT_TAGS},
                 {"twitch.tv/commands", FORMAT_COMMANDS},
                 {"twitch.tv/membership", 0},
                 {0}};
    char copy[256], *rest = copy;
    uint8_t format = irc->conn->format;
    bool good = str_copy(copy, sizeof(copy), list);
    while (good && rest[0] != '\0') {
        const char *name = irc_word(&rest);
        size_t i = 0;
        while (known[i].name != NULL && strcmp(known[i].name, name) != 0) {
            i++;
        }
        good = known[i].name != NULL;
        format |= known[i].bit;
    }
    good = good && conn_set_format(irc->conn, format) == 0;
    irc_say(irc, ":" IRC_SERVER " CAP * %s :%s", good ? "ACK" : "NAK", list);
}

static void on_cap(struct irc *irc, struct irc_line *line)
{
    if (strcasecmp(line->params[0], "LS") == 0) {
        irc_say(irc, ":" IRC_SERVER " CAP * LS :" CAPABILITIES);
    } else if (strcasecmp(line->params[0], "REQ") == 0) {
        request_capabilities(irc, line->params[1]);
    }
}

/* --- Rooms --- */

/* All rooms are opened first, so a relay waits for them in one round trip. */
static void on_membership(struct irc *irc, struct irc_line *line)
{
    struct chat *chat = irc->conn->chat;
    bool joins = strcasecmp(line->command, "JOIN") == 0;
    char *rest = line->params[0];
    for (unsigned n = 0; rest != NULL && n <= IRC_ROOMS_MAX; n++) {
        const char *room = irc_name(strsep(&rest, ","));
        struct room_info info;
        if (joins && n > 0 && n + irc->conn->n_subs < IRC_ROOMS_MAX) {
            (void)chat->source->open(chat, room, NULL, &info);
        }
        json_t *request = json_pack("{s:s, s:s}", "type", joins ? "join" : "leave", "room", room);
        (void)irc_request_add(irc, request, NULL, "");
    }
}

static void on_privmsg(struct irc *irc, struct irc_line *line)
{
    const char *room = irc_name(line->params[0]);
    int64_t parent = irc_offset_of(room, line->reply_to);
    json_t *request = NULL;
    char usage[96];
    const struct slash *slash = slash_parse(line->params[1], room, &request);
    if (line->params[0][0] != '#') { /* it must not appear in the channel of that name */
        irc_notice(irc, "", "whisper_restricted", "There are no private messages here.");
    } else if (slash == NULL || slash->request == NULL) {
        irc_notice(irc, room, slash == NULL ? "unrecognized_cmd" : slash->failed,
                   "There is no such command here.");
    } else if (request == NULL) {
        (void)snprintf(usage, sizeof(usage), "Usage: /%s %s", slash->name, slash->usage);
        irc_notice(irc, room, slash->failed, usage);
    } else {
        request = json_with_field(request, "room", json_string(room));
        request =
            json_with_field(request, "reply_to", parent >= 0 ? json_integer(parent) : json_null());
        (void)irc_request_add(irc, json_incref(request), slash, line->client_nonce);
    }
    json_decref(request);
}

/* --- What general IRC programs ask --- */

static void on_ping(struct irc *irc, struct irc_line *line)
{
    irc_requests_promise(irc);
    irc_say(irc, "%s%s",
            line->params[0][0] == '\0' ? "PONG" : ":" IRC_SERVER " PONG " IRC_SERVER " :",
            line->params[0]);
}

static void on_quit(struct irc *irc, struct irc_line *line)
{
    (void)line;
    ws_close(irc->conn->ws, 1000, "");
}

static void on_mode(struct irc *irc, struct irc_line *line)
{
    const char *change = line->params[1];
    if (line->params[0][0] != '#') {
        irc_say(irc, ":" IRC_SERVER " 221 %s +", irc->nick);
    } else if (change[0] == '\0') {
        irc_say(irc, ":" IRC_SERVER " 324 %s %s +", irc->nick, line->params[0]);
    } else if (strcmp(change + (change[0] == '+'), "b") == 0 && line->params[2][0] == '\0') {
        irc_say(irc, ":" IRC_SERVER " 368 %s %s :End of list", irc->nick, line->params[0]);
    } else {
        irc_notice(irc, irc_name(line->params[0]), "unrecognized_cmd",
                   "Moderate with messages such as .ban USER or .slow 10");
    }
}

static void on_who(struct irc *irc, struct irc_line *line)
{
    irc_say(irc, ":" IRC_SERVER " 315 %s %s :End of list", irc->nick, line->params[0]);
}

static void on_names(struct irc *irc, struct irc_line *line)
{
    const char *room = irc_name(line->params[0]);
    if (conn_sub(irc->conn, room) != NULL) {
        irc_names(irc, room);
    }
}

/* Clients send PING to learn that their earlier lines are done. They don't wait for paced messages
 * or for rooms that fail, or they would give up the connection. */
enum irc_line_turn irc_line_turn(struct irc *irc, char *text)
{
    struct irc_line line;
    irc_parse(text, &line);
    const char *command = line.command;
    if (strcasecmp(command, "PRIVMSG") == 0) {
        return irc->conn->user[0] != '\0' ? IRC_LINE_QUEUES : IRC_LINE_RUNS;
    }
    if (strcasecmp(command, "JOIN") == 0 || strcasecmp(command, "PART") == 0 ||
        strcasecmp(command, "PONG") == 0) {
        return IRC_LINE_RUNS;
    }
    if (strcasecmp(command, "PING") == 0 && !irc_requests_can_promise(irc)) {
        return IRC_LINE_WAITS;
    }
    bool may_run =
        strcasecmp(command, "QUIT") == 0 ? list_empty(&irc->requests) : irc_order_is_at_rest(irc);
    return may_run ? IRC_LINE_RUNS : IRC_LINE_WAITS;
}

void irc_run_line(struct irc *irc, char *text)
{
    static const struct {
        const char *name;
        bool needs_login;
        void (*run)(struct irc *irc, struct irc_line *line);
    } commands[] = {
        {"PRIVMSG", true, on_privmsg},
        {"PING", false, on_ping},
        {"PONG", false, NULL},
        {"", false, NULL},
        {"PASS", false, on_pass},
        {"NICK", false, on_nick},
        {"USER", false, on_user},
        {"CAP", false, on_cap},
        {"JOIN", true, on_membership},
        {"PART", true, on_membership},
        {"QUIT", false, on_quit},
        {"MODE", true, on_mode},
        {"WHO", true, on_who},
        {"NAMES", true, on_names},
        {0},
    };
    struct irc_line line;
    size_t i = 0;
    irc_parse(text, &line);
    while (commands[i].name != NULL && strcasecmp(commands[i].name, line.command) != 0) {
        i++;
    }
    if (commands[i].name == NULL) {
        irc_say(irc, ":" IRC_SERVER " 421 %s %s :Unknown command",
                irc->registered ? irc->nick : "*", line.command);
    } else if (commands[i].needs_login && !irc->registered) {
        irc_say(irc, ":" IRC_SERVER " 451 * :Send PASS and NICK first");
    } else if (commands[i].run != NULL) {
        commands[i].run(irc, &line);
    }
}
