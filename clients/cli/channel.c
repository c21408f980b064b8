/* weir channel: channels, their stream keys and their settings. */
#include <string.h>

#include "clients/cli/admin.h"
#include "clients/cli/recording/audience.h"
#include "clients/cli/trash.h"

#define CLI_ARGS struct admin_call
#define CHANNEL  ADMIN_CHANNEL_PATH

/* The public list omits suspended channels, but older nodes have no other. */
static enum cli_exit list_channels(struct admin_call *a, struct admin_request *request)
{
    const struct cli_cluster *cluster = &a->cluster;
    if (cluster->n_http == 0) {
        return admin_send(a, request);
    }
    int status = web_get(cluster, &cluster->internal[0], "/api/admin/channels?limit=1", &a->answer);
    if (status >= 400 && status < 500) {
        request->path = "/api/channels";
    }
    return admin_send(a, request);
}

static void print_channel(const json_t *channel)
{
    const char *state = admin_text(channel, "state");
    printf("%-25s  owner %-25s  ", admin_text(channel, "name"), admin_text(channel, "owner"));
    if (state[0] != '\0' && strcmp(state, "active") != 0) {
        printf("[%s] ", state);
    }
    printf("%s\n", admin_text(channel, "title"));
}

/* --- Settings --- */

static void print_ladder(const struct admin_call *a)
{
    const char *names = admin_text(a->answer, "ladder");
    printf("ladder          %s\n", names[0] != '\0' ? names : "default");
}

static void print_languages(const struct admin_call *a)
{
    const char *tags = admin_text(a->answer, "languages");
    printf("languages       %s\n", tags[0] != '\0' ? tags : "none");
}

static void print_placeholder(const struct admin_call *a)
{
    printf("placeholder     %s\n", admin_flag(a->answer, "placeholder") ? "on" : "off");
}

static void print_encode(const json_t *encode)
{
    const char *own = admin_text(encode, "channel");
    if (own[0] != '\0') {
        printf("encode          %s\n", own);
    } else if (encode != NULL) { /* nodes before 0.4 have none */
        printf("encode          %s (default)\n", admin_text(encode, "cluster"));
    }
}

/* Only an owner's choice. */
static void print_tracks(const json_t *tracks)
{
    const json_int_t recorded = json_integer_value(json_object_get(tracks, "recorded"));
    const json_int_t restreamed = json_integer_value(json_object_get(tracks, "restreamed"));
    if (recorded > 1 || restreamed > 1) {
        printf("recorded track  %" JSON_INTEGER_FORMAT "\n", recorded);
        printf("restream track  %" JSON_INTEGER_FORMAT "\n", restreamed);
    }
}

static void print_settings(const struct admin_call *a)
{
    const char *srt = admin_text(json_object_get(a->answer, "srt"), "server");
    const char *whip = admin_text(json_object_get(a->answer, "whip"), "server");
    print_ladder(a);
    printf("default ladder  %s\n", admin_text(a->answer, "cluster_ladder"));
    print_placeholder(a);
    print_languages(a);
    printf("backup server   %s\n", admin_text(a->answer, "backup_server"));
    printf("SRT server      %s\n", srt[0] != '\0' ? srt : "none");
    printf("WHIP server     %s\n", whip[0] != '\0' ? whip : "none");
    print_encode(json_object_get(a->answer, "encode"));
    print_tracks(json_object_get(a->answer, "audio_tracks"));
}

static void print_values(const struct admin_call *a)
{
    const char *name = NULL;
    json_t *value = NULL;
    json_object_foreach(json_object_get(a->answer, "settings"), name, value)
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

static void take_ladder(struct cli_parser *p, char *text)
{
    admin_take(p, strcasecmp(text, "default") == 0 ? "" : text);
}

static void take_languages(struct cli_parser *p, char *text)
{
    admin_take(p, strcasecmp(text, "none") == 0 ? "" : text);
}

static void take_placeholder(struct cli_parser *p, char *text)
{
    bool is_on = false;
    if (!config_flag_parse(text, &is_on)) {
        cli_refuse(p, "'%s': expected on or off", text);
    }
    (void)admin_set(p->args, "placeholder", json_boolean(is_on));
}

static void take_value(struct cli_parser *p, char *text)
{
    struct admin_call *a = p->args;
    if (!admin_set(a, a->words[1], json_string(text))) {
        cli_refuse(p, "SETTING and VALUE: expected UTF-8");
    }
}

/* --- Restreaming --- */

static void print_target(const json_t *t)
{
    printf("%s  %-10s  %s  %s\n", admin_text(t, "id"), admin_text(t, "state"),
           admin_text(t, "server"), admin_text(t, "problem"));
}

static void take_server(struct cli_parser *p, char *text)
{
    char line[4096];
    char *url = strcmp(text, "-") == 0 ? fgets(line, sizeof(line), stdin) : text;
    if (url == NULL) {
        cli_refuse(p, "standard input has no URL");
    }
    if (strlen(url) >= sizeof(line) - 1) {
        cli_refuse(p, "URL: too long");
    }
    admin_take(p, url);
}

/* --- Cameras and other sources --- */

static void take_pull_action(struct cli_parser *p, char *text)
{
    struct admin_call *a = p->args;
    (void)text;
    if (a->words[1] != NULL) {
        cli_refuse(p, "%s and %s exclude each other", a->words[1], p->row->name);
    }
    a->words[1] = p->row->name;
}

static bool has_pull_action(const struct admin_call *a, const char *option)
{
    return a->words[1] != NULL && strcmp(a->words[1], option) == 0;
}

static void take_source(struct cli_parser *p, char *text)
{
    if (has_pull_action(p->args, "--remove")) {
        cli_refuse(p, "--remove takes no address");
    }
    take_server(p, text);
}

static enum cli_exit run_pull(struct admin_call *a, struct admin_request *request)
{
    if (has_pull_action(a, "--remove")) {
        request->method = "DELETE";
    } else if (a->words[1] != NULL || json_object_get(a->body, "address") != NULL) {
        request->method = "PUT";
        (void)admin_set(a, "paused", json_boolean(has_pull_action(a, "--pause")));
    }
    return admin_send(a, request);
}

static void print_source(const struct admin_call *a)
{
    static const char *const members[] = {"server", "state", "node", "problem", "detail"};
    const json_t *source = json_object_get(a->answer, "source");
    if (!json_is_object(source)) {
        printf("%s has no source\n", a->words[0]);
    }
    for (size_t i = 0; i < sizeof(members) / sizeof(members[0]); i++) {
        if (admin_text(source, members[i])[0] != '\0') {
            printf("%-8s %s\n", members[i], admin_text(source, members[i]));
        }
    }
}

/* --- Commands --- */

static const struct cli_option create_options[] = {
    {"NAME", ADMIN_BODY("name")},
    {"--owner", "USER", "Owner of the channel", ADMIN_BODY("owner"), .is_required = true},
    {"--title", "TEXT", "Title of the channel", ADMIN_BODY("title")},
    {.table = admin_options},
    {0},
};

static const struct cli_option set_options[] = {
    ADMIN_WORD(0, "NAME"),
    ADMIN_WORD(1, "SETTING"),
    {"VALUE", .take = take_value},
    {.table = admin_options},
    {0},
};

static const struct cli_option ladder_options[] = {
    ADMIN_WORD(0, "NAME"),
    {"QUALITIES", .take = take_ladder, .data = "ladder"},
    {.table = admin_options},
    {0},
};

static const struct cli_option languages_options[] = {
    ADMIN_WORD(0, "NAME"),
    {"CODES", .take = take_languages, .data = "languages"},
    {.table = admin_options},
    {0},
};

static const struct cli_option restream_options[] = {
    ADMIN_WORD(0, "NAME"),
    {"URL", .take = take_server, .data = "server"},
    {.table = admin_options},
    {0},
};

static const struct cli_option pull_options[] = {
    ADMIN_WORD(0, "NAME"),
    {"[ADDRESS]", .take = take_source, .data = "address"},
    {"--pause", NULL, "Disconnect, and keep the URL", .take = take_pull_action},
    {"--resume", NULL, "Connect again", .take = take_pull_action},
    {"--remove", NULL, "Disconnect, and erase the URL", .take = take_pull_action},
    {.table = admin_options},
    {0},
};

static const struct cli_option delete_options[] = {
    ADMIN_WORD(0, "NAME"),
    ADMIN_REASON,
    {"--now", NULL, "Erase at once, without the trash. Nobody can undo this", ADMIN_BODY("now")},
    {.table = admin_options},
    {0},
};

const struct cli_command *const cli_channel_commands[] = {
    &(const struct cli_command){
        .name = "create",
        .summary = "create a channel",
        .doc = "Create a channel.",
        .options = create_options,
        ADMIN_REQUEST("POST", "/api/admin/channels", .done = "channel {name} created"),
    },
    &(const struct cli_command){
        .name = "key",
        .summary = "create a stream key for a channel",
        .doc = "Create a stream key and revoke the old one. The key is shown only once.",
        .options = ADMIN_ROWS(ADMIN_WORD(0, "NAME")),
        ADMIN_REQUEST("POST", CHANNEL "/key", .secret = "stream_key"),
    },
    &(const struct cli_command){
        .name = "title",
        .summary = "change the title of a channel",
        .doc = "Change the title of a channel.",
        .options = ADMIN_ROWS(ADMIN_WORD(0, "NAME"), {"TITLE", ADMIN_BODY("title")}),
        ADMIN_REQUEST("POST", CHANNEL, .is_repeatable = true, .done = "channel {name}: {title}"),
    },
    &(const struct cli_command){
        .name = "list",
        .summary = "list the channels",
        .doc = "List the channels, and mark those that are not active.",
        .options = admin_options,
        ADMIN_REQUEST("GET", "/api/admin/channels", .list = "channels", .print_item = print_channel,
                      .run = list_channels),
    },
    &(const struct cli_command){
        .name = "settings",
        .summary = "show the stream settings of a channel",
        .doc = "Show the stream settings of a channel.",
        .options = ADMIN_ROWS(ADMIN_WORD(0, "NAME")),
        ADMIN_REQUEST("GET", CHANNEL "/stream-settings", .print = print_settings),
    },
    &(const struct cli_command){
        .name = "get",
        .summary = "show all settings of a channel",
        .doc = "Show all settings of a channel.",
        .options = ADMIN_ROWS(ADMIN_WORD(0, "NAME")),
        ADMIN_REQUEST("GET", CHANNEL "/settings", .print = print_values),
    },
    &(const struct cli_command){
        .name = "set",
        .summary = "change a setting of a channel",
        .doc = "Change a setting that `weir channel get` lists. An empty VALUE restores the "
               "default. Write -- before a VALUE that begins with a dash.",
        .options = set_options,
        ADMIN_REQUEST("PUT", CHANNEL "/settings", .is_repeatable = true, .print = print_values),
    },
    &cli_audience_command,
    &(const struct cli_command){
        .name = "ladder",
        .summary = "set the qualities of a channel",
        .doc = "Set the ABR ladder of a channel, which is its qualities: a list such as "
               "720p60,480p,audio, or all, none or default. They apply when an encoder connects.",
        .options = ladder_options,
        ADMIN_REQUEST("PUT", CHANNEL "/ladder", .is_repeatable = true, .print = print_ladder),
    },
    &(const struct cli_command){
        .name = "languages",
        .summary = "name the languages of the audio tracks",
        .doc = "Set the languages of the audio tracks: a list such as en,pt-BR, or none.",
        .options = languages_options,
        ADMIN_REQUEST("PUT", CHANNEL "/languages", .is_repeatable = true, .print = print_languages),
    },
    &(const struct cli_command){
        .name = "placeholder",
        .summary = "show an image while the encoder is disconnected",
        .doc = "Show a placeholder image while the encoder is disconnected.",
        .options = ADMIN_ROWS(ADMIN_WORD(0, "NAME"), {"on|off", .take = take_placeholder}),
        ADMIN_REQUEST("PUT", CHANNEL "/placeholder", .is_repeatable = true,
                      .print = print_placeholder),
    },
    &(const struct cli_command){
        .name = "pull",
        .summary = "set, show or remove a camera or another source",
        .doc = "Fetch the channel's stream from ADDRESS, which is an RTSP, SRT or HLS URL. Without "
               "it, show the source and its status. The ADDRESS - is read from standard input, "
               "which keeps a password out of the process list.",
        .hides_arguments = true,
        .options = pull_options,
        ADMIN_REQUEST("GET", CHANNEL "/pull", .is_repeatable = true, .print = print_source,
                      .run = run_pull),
    },
    &(const struct cli_command){
        .name = "restream",
        .summary = "add a restream target",
        .doc = "Also send the channel's stream to rtmp://HOST/APP/KEY or rtmps://HOST/APP/KEY. The "
               "URL - is read from standard input, which keeps the key out of the process list.",
        .options = restream_options,
        ADMIN_REQUEST("POST", CHANNEL "/restream", .is_repeatable = true,
                      .done = "target {id} added"),
    },
    &(const struct cli_command){
        .name = "targets",
        .summary = "list the restream targets and their status",
        .doc = "List the restream targets of a channel.",
        .options = ADMIN_ROWS(ADMIN_WORD(0, "NAME")),
        ADMIN_REQUEST("GET", CHANNEL "/restream", .list = "targets", .print_item = print_target),
    },
    &(const struct cli_command){
        .name = "unrestream",
        .summary = "remove a restream target",
        .doc = "Remove a restream target.",
        .options = ADMIN_ROWS(ADMIN_WORD(0, "NAME"), ADMIN_WORD(1, "ID")),
        ADMIN_REQUEST("DELETE", CHANNEL "/restream/$1", .is_repeatable = true,
                      .done = "target {id} removed"),
    },
    &(const struct cli_command){
        .name = "suspend",
        .summary = "suspend a channel",
        .doc = "Suspend a channel. Its owner is shown the reason.",
        .options = ADMIN_ROWS(ADMIN_WORD(0, "NAME"), ADMIN_REASON),
        ADMIN_REQUEST("PUT", CHANNEL "/suspension", .done = "channel $0 suspended"),
    },
    &(const struct cli_command){
        .name = "restore",
        .summary = "end the suspension of a channel",
        .doc = "End the suspension of a channel.",
        .options = ADMIN_ROWS(ADMIN_WORD(0, "NAME"), ADMIN_REASON),
        ADMIN_REQUEST("DELETE", CHANNEL "/suspension", .done = "channel $0 restored"),
    },
    &(const struct cli_command){
        .name = "delete",
        .summary = "move a channel to the trash, or erase it",
        .doc = "Move a channel to the trash, where `weir trash restore` finds it. After "
               "trash.keep_ms, its recordings, chat and settings are erased, and it is closed.",
        .options = delete_options,
        ADMIN_REQUEST("DELETE", CHANNEL, .print = trash_print_deleted),
    },
    &(const struct cli_command){
        .name = "remove-clip",
        .summary = "remove a clip",
        .doc = "Remove a clip.",
        .options = ADMIN_ROWS(ADMIN_WORD(0, "NAME"), ADMIN_WORD(1, "CLIP"), ADMIN_REASON),
        ADMIN_REQUEST("DELETE", CHANNEL "/clips/$1", .done = "channel $0 has this clip no more"),
    },
    &(const struct cli_command){
        .name = "remove-emote",
        .summary = "remove an emote",
        .doc = "Remove an emote.",
        .options = ADMIN_ROWS(ADMIN_WORD(0, "NAME"), ADMIN_WORD(1, "EMOTE"), ADMIN_REASON),
        ADMIN_REQUEST("DELETE", CHANNEL "/emotes/$1", .done = "channel $0 has this emote no more"),
    },
    &(const struct cli_command){
        .name = "owner",
        .summary = "give a channel to another user",
        .doc = "Give a channel to another user, also a closed one. Its stream key and restream "
               "targets are removed. The former owner keeps the earnings. That owner's groups lose "
               "access.",
        .options = ADMIN_ROWS(ADMIN_WORD(0, "NAME"), {"USER", ADMIN_BODY("owner")}, ADMIN_REASON),
        ADMIN_REQUEST("POST", CHANNEL, .done = "channel $0 has a new owner"),
    },
    NULL,
};
