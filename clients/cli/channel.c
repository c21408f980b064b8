/* weir channel create|key|title|list, and its stream settings */
#include <string.h>

#include "clients/cli/admin.h"
#include "clients/cli/staff.h"
#include "clients/cli/trash.h"

static bool channel_path(char path[256], const char *name, const char *rest)
{
    (void)snprintf(path, 256, "/api/admin/channels/");
    if (!web_put_value(path, 200, name)) {
        return false;
    }
    size_t n = strlen(path);
    (void)snprintf(path + n, 256 - n, "%s", rest);
    return true;
}

static int channel_create(int argc, char **argv)
{
    struct admin_args a = {
        .options = ADMIN_OWNER | ADMIN_TITLE, .required = ADMIN_OWNER, .n_words_wanted = 1};
    json_t *answer = NULL;
    enum cli_exit rv = admin_parse(&a, "NAME", "Create a channel.", argc, argv);
    if (rv != CLI_OK) {
        return rv;
    }
    json_t *body =
        json_pack("{s:s, s:s, s:s*}", "name", a.words[0], "owner", a.owner, "title", a.title);
    rv = admin_ask(&a, "POST", "/api/admin/channels", body, false, &answer);
    if (answer != NULL) {
        printf("channel %s created\n", admin_text(answer, "name"));
        json_decref(answer);
    }
    return rv;
}

static int channel_key(int argc, char **argv)
{
    struct admin_args a = {.n_words_wanted = 1};
    char path[256];
    enum cli_exit rv = admin_parse(
        &a, "NAME", "Create a stream key and revoke the old one. The key is shown only once.", argc,
        argv);
    if (rv != CLI_OK) {
        return rv;
    }
    if (!channel_path(path, a.words[0], "/key")) {
        return cli_fail(CLI_USAGE, "NAME: too long");
    }
    return admin_ask_secret(&a, path, NULL, "stream_key");
}

static int channel_title(int argc, char **argv)
{
    struct admin_args a = {.n_words_wanted = 2};
    char path[256];
    json_t *answer = NULL;
    enum cli_exit rv = admin_parse(&a, "NAME TITLE", "Change the title of a channel.", argc, argv);
    if (rv != CLI_OK) {
        return rv;
    }
    if (!channel_path(path, a.words[0], "")) {
        return cli_fail(CLI_USAGE, "NAME: too long");
    }
    rv = admin_ask(&a, "POST", path, json_pack("{s:s}", "title", a.words[1]), true, &answer);
    if (answer != NULL) {
        printf("channel %s: %s\n", admin_text(answer, "name"), admin_text(answer, "title"));
        json_decref(answer);
    }
    return rv;
}

/* The public list omits suspended channels, but older nodes have no other. */
static const char *list_path(const struct cli_cluster *cluster)
{
    json_t *answer = NULL;
    int status = cluster->n_http > 0 ? web_get(cluster, &cluster->internal[0],
                                               "/api/admin/channels?limit=1", &answer)
                                     : 0;
    json_decref(answer);
    return status >= 400 && status < 500 ? "/api/channels" : "/api/admin/channels";
}

static int channel_list(int argc, char **argv)
{
    struct admin_args a = {0};
    json_t *answer = NULL, *channel = NULL;
    size_t i = 0;
    enum cli_exit rv =
        admin_parse(&a, NULL, "List the channels, and mark those that are not active.", argc, argv);
    if (rv != CLI_OK) {
        return rv;
    }
    rv = admin_ask(&a, "GET", list_path(&a.cluster), NULL, true, &answer);
    json_array_foreach(json_object_get(answer, "channels"), i, channel)
    {
        const char *state = admin_text(channel, "state");
        printf("%-25s  owner %-25s  ", admin_text(channel, "name"), admin_text(channel, "owner"));
        if (state[0] != '\0' && strcmp(state, "active") != 0) {
            printf("[%s] ", state);
        }
        printf("%s\n", admin_text(channel, "title"));
    }
    json_decref(answer);
    return rv;
}

/* --- Stream settings --- */

/* Owns `body`. `print` gets the answer, unless --json has printed it. */
static int channel_ask(const struct admin_args *a, const char *method, const char *rest,
                       json_t *body, void (*print)(const json_t *answer))
{
    char path[256];
    json_t *answer = NULL;
    if (!channel_path(path, a->words[0], rest)) {
        json_decref(body);
        return cli_fail(CLI_USAGE, "NAME: too long");
    }
    enum cli_exit rv = admin_ask(a, method, path, body, true, &answer);
    if (answer != NULL) {
        print(answer);
        json_decref(answer);
    }
    return rv;
}

static void print_ladder(const json_t *answer)
{
    const char *names = admin_text(answer, "ladder");
    printf("ladder          %s\n", names[0] != '\0' ? names : "default");
}

static void print_languages(const json_t *answer)
{
    const char *tags = admin_text(answer, "languages");
    printf("languages       %s\n", tags[0] != '\0' ? tags : "none");
}

static void print_placeholder(const json_t *answer)
{
    printf("placeholder     %s\n",
           json_is_true(json_object_get(answer, "placeholder")) ? "on" : "off");
}

static void print_settings(const json_t *answer)
{
    const char *srt = admin_text(json_object_get(answer, "srt"), "server");
    print_ladder(answer);
    printf("default ladder  %s\n", admin_text(answer, "cluster_ladder"));
    print_placeholder(answer);
    print_languages(answer);
    printf("backup server   %s\n", admin_text(answer, "backup_server"));
    printf("SRT server      %s\n", srt[0] != '\0' ? srt : "none");
}

static int channel_settings(int argc, char **argv)
{
    struct admin_args a = {.n_words_wanted = 1};
    int rv = admin_parse(&a, "NAME", "Show the stream settings of a channel.", argc, argv);
    return rv != CLI_OK ? rv : channel_ask(&a, "GET", "/stream-settings", NULL, print_settings);
}

static int channel_ladder(int argc, char **argv)
{
    struct admin_args a = {.n_words_wanted = 2};
    int rv = admin_parse(&a, "NAME QUALITIES",
                         "Set the qualities of a channel: a list such as 720p60,480p,audio, or "
                         "all, none or default. They apply when an encoder connects.",
                         argc, argv);
    if (rv != CLI_OK) {
        return rv;
    }
    const char *names = strcasecmp(a.words[1], "default") == 0 ? "" : a.words[1];
    return channel_ask(&a, "PUT", "/ladder", json_pack("{s:s}", "ladder", names), print_ladder);
}

static int channel_languages(int argc, char **argv)
{
    struct admin_args a = {.n_words_wanted = 2};
    int rv = admin_parse(
        &a, "NAME CODES",
        "Name the languages of the audio tracks: a list such as en,pt-BR, or none.", argc, argv);
    if (rv != CLI_OK) {
        return rv;
    }
    const char *tags = strcasecmp(a.words[1], "none") == 0 ? "" : a.words[1];
    return channel_ask(&a, "PUT", "/languages", json_pack("{s:s}", "languages", tags),
                       print_languages);
}

static int channel_placeholder(int argc, char **argv)
{
    struct admin_args a = {.n_words_wanted = 2};
    int rv = admin_parse(&a, "NAME on|off", "Show a picture while the encoder is disconnected.",
                         argc, argv);
    if (rv != CLI_OK) {
        return rv;
    }
    bool on = false;
    if (!config_flag_parse(a.words[1], &on)) {
        return cli_fail(CLI_USAGE, "'%s': expected on or off", a.words[1]);
    }
    return channel_ask(&a, "PUT", "/placeholder", json_pack("{s:b}", "placeholder", on),
                       print_placeholder);
}

/* --- Any setting --- */

static void print_values(const json_t *answer)
{
    const char *name = NULL;
    json_t *value = NULL;
    json_object_foreach(json_object_get(answer, "settings"), name, value)
    {
        const char *text = json_is_true(value) ? "on" : "off";
        text = json_is_string(value) ? json_string_value(value) : text;
        for (const char *label = name; label != NULL;) {
            int n = (int)strcspn(text, "\n");
            printf("%-15s %.*s\n", label, n, text);
            label = text[n] == '\n' ? "" : NULL;
            text += n + (label != NULL);
        }
    }
}

static int channel_get(int argc, char **argv)
{
    struct admin_args a = {.n_words_wanted = 1};
    int rv = admin_parse(&a, "NAME", "Show all settings of a channel.", argc, argv);
    return rv != CLI_OK ? rv : channel_ask(&a, "GET", "/settings", NULL, print_values);
}

static int channel_set(int argc, char **argv)
{
    struct admin_args a = {.n_words_wanted = 3};
    int rv = admin_parse(&a, "NAME SETTING VALUE",
                         "Change a setting that `weir channel get` lists. An empty VALUE restores "
                         "the default. Write -- before a VALUE that begins with a dash.",
                         argc, argv);
    if (rv != CLI_OK) {
        return rv;
    }
    json_t *body = json_pack("{s:s}", a.words[1], a.words[2]);
    if (body == NULL) {
        return cli_fail(CLI_USAGE, "SETTING and VALUE: expected UTF-8");
    }
    return channel_ask(&a, "PUT", "/settings", body, print_values);
}

static void print_targets(const json_t *answer)
{
    const json_t *t = NULL;
    size_t i = 0;
    json_array_foreach(json_object_get(answer, "targets"), i, t)
    {
        printf("%s  %-10s  %s  %s\n", admin_text(t, "id"), admin_text(t, "state"),
               admin_text(t, "server"), admin_text(t, "problem"));
    }
}

static void print_change(const json_t *answer)
{
    printf("target %s %s\n", admin_text(answer, "id"),
           json_object_get(answer, "deleted") != NULL ? "removed" : "added");
}

static int channel_targets(int argc, char **argv)
{
    struct admin_args a = {.n_words_wanted = 1};
    int rv = admin_parse(&a, "NAME", "List the restream targets of a channel.", argc, argv);
    return rv != CLI_OK ? rv : channel_ask(&a, "GET", "/restream", NULL, print_targets);
}

static int channel_restream(int argc, char **argv)
{
    struct admin_args a = {.n_words_wanted = 2};
    char url[4096];
    int rv = admin_parse(
        &a, "NAME URL",
        "Also send the channel's stream to rtmp://HOST/APP/KEY or rtmps://HOST/APP/KEY. The URL - "
        "is read from standard input, which keeps the key out of the process list.",
        argc, argv);
    if (rv != CLI_OK) {
        return rv;
    }
    const char *server = strcmp(a.words[1], "-") == 0 ? fgets(url, sizeof(url), stdin) : a.words[1];
    if (server == NULL) {
        return cli_fail(CLI_USAGE, "standard input has no URL");
    }
    if (strlen(server) >= sizeof(url) - 1) {
        return cli_fail(CLI_USAGE, "URL: too long");
    }
    return channel_ask(&a, "POST", "/restream", json_pack("{s:s}", "server", server), print_change);
}

static int channel_unrestream(int argc, char **argv)
{
    struct admin_args a = {.n_words_wanted = 2};
    char rest[48] = "/restream/";
    int rv = admin_parse(&a, "NAME ID", "Remove a restream target.", argc, argv);
    if (rv != CLI_OK) {
        return rv;
    }
    if (!web_put_value(rest, sizeof(rest), a.words[1])) {
        return cli_fail(CLI_USAGE, "ID: too long");
    }
    return channel_ask(&a, "DELETE", rest, NULL, print_change);
}

const struct cli_command cli_channel_commands[] = {
    {"create", "create a channel", channel_create},
    {"key", "create a stream key for a channel", channel_key},
    {"title", "change the title of a channel", channel_title},
    {"list", "list the channels", channel_list},
    {"settings", "show the stream settings of a channel", channel_settings},
    {"get", "show all settings of a channel", channel_get},
    {"set", "change a setting of a channel", channel_set},
    {"ladder", "set the qualities of a channel", channel_ladder},
    {"languages", "name the languages of the audio tracks", channel_languages},
    {"placeholder", "show a picture while the encoder is disconnected", channel_placeholder},
    {"restream", "add a restream target", channel_restream},
    {"targets", "list the restream targets and their status", channel_targets},
    {"unrestream", "remove a restream target", channel_unrestream},
    {"suspend", "suspend a channel", channel_suspend},
    {"restore", "end the suspension of a channel", channel_restore},
    {"delete", "move a channel to the trash, or erase it", channel_delete},
    {"remove-clip", "remove a clip", channel_remove_clip},
    {"remove-emote", "remove an emote", channel_remove_emote},
    {"owner", "give a channel to another user", channel_owner},
    {0},
};
