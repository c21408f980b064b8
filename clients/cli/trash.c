/* weir trash list|restore|erase|empty */
#include "clients/cli/trash.h"

#include <string.h>
#include <strings.h>

#include "clients/cli/json.h"

#define CLI_ARGS  struct admin_call
#define CHANNEL   "/api/admin/trash/channels/$0"
#define RECORDING ADMIN_CHANNEL_PATH "/trash/$1"
#define MINUTE    "%Y-%m-%d %H:%M UTC"

void trash_print_deleted(const struct admin_call *a)
{
    const char *id = a->words[1];
    if (id != NULL) {
        printf("broadcast %s of %s", id, a->words[0]);
    } else {
        printf("channel %s", a->words[0]);
    }
    if (admin_number(a->answer, "until_ms") == 0) {
        printf(" deleted\n");
        return;
    }
    const struct cli_text until = cli_utc_text(admin_number(a->answer, "until_ms"), MINUTE);
    printf(" is in the trash until %s; to undo this: weir trash restore %s%s%s\n", until.text,
           a->words[0], id != NULL ? " " : "", id != NULL ? id : "");
}

static enum cli_exit restore(struct admin_call *a, struct admin_request *request)
{
    if (a->words[1] != NULL) {
        request->path = RECORDING "/restore";
        request->done = "broadcast $1 of $0 restored";
    }
    return admin_send(a, request);
}

static enum cli_exit erase(struct admin_call *a, struct admin_request *request)
{
    if (a->words[1] != NULL) {
        request->path = RECORDING;
        request->done = "broadcast $1 of $0 erased";
    }
    return admin_send(a, request);
}

/* Of the channel in the arguments, else all. */
static enum cli_exit get_recordings(struct admin_call *a, json_t **ret_list)
{
    const char *path =
        a->words[0] != NULL ? ADMIN_CHANNEL_PATH "/trash" : "/api/admin/trash/broadcasts";
    return admin_get_list(a, path, "broadcasts", ret_list);
}

static void print_list(const json_t *list)
{
    for (size_t i = 0; i < json_array_size(list); i++) {
        const json_t *item = json_array_get(list, i);
        const char *id = admin_text(item, "broadcast");
        const struct cli_text until = cli_utc_text(admin_number(item, "until_ms"), MINUTE);
        printf("%-25s  %-16s  until %s  %s\n", admin_text(item, "channel"),
               id[0] != '\0' ? id : "(the channel)", until.text, admin_text(item, "title"));
    }
}

static void keep_only(json_t *channels, const char *name)
{
    for (size_t i = json_array_size(channels); i-- > 0;) {
        if (strcasecmp(admin_text(json_array_get(channels, i), "channel"), name) != 0) {
            (void)json_array_remove(channels, i);
        }
    }
}

static enum cli_exit list_all(struct admin_call *a, struct admin_request *request)
{
    json_t *channels = NULL, *recordings = NULL;
    enum cli_exit rv = admin_get_list(a, request->path, "channels", &channels);
    if (rv != CLI_OK) {
        return rv;
    }
    rv = get_recordings(a, &recordings);
    if (a->words[0] != NULL) {
        keep_only(channels, a->words[0]);
    }
    if (rv == CLI_OK && a->cluster.json) {
        rv =
            cli_print_json(json_pack("{s:O, s:O}", "channels", channels, "broadcasts", recordings));
    } else if (rv == CLI_OK) {
        print_list(channels);
        print_list(recordings);
    }
    json_decref(channels);
    json_decref(recordings);
    return rv;
}

/* A recording that somebody restores or erases meanwhile does not stop the others. */
static enum cli_exit empty(struct admin_call *a, struct admin_request *request)
{
    json_t *recordings = NULL;
    json_int_t n = 0, bytes = 0;
    enum cli_exit rv = get_recordings(a, &recordings);
    if (rv != CLI_OK) {
        return rv;
    }
    for (size_t i = 0; i < json_array_size(recordings) && rv != CLI_UNAVAILABLE; i++) {
        const json_t *item = json_array_get(recordings, i);
        a->words[0] = admin_text(item, "channel");
        a->words[1] = admin_text(item, "broadcast");
        enum cli_exit erased = admin_ask(a, request);
        if (erased == CLI_OK) {
            n++;
            bytes += admin_number(item, "bytes");
        } else {
            rv = erased;
        }
    }
    json_decref(recordings);
    if (a->cluster.json) {
        enum cli_exit printed =
            cli_print_json(json_pack("{s:I, s:I}", "erased", n, "bytes", bytes));
        return rv != CLI_OK ? rv : printed;
    }
    printf("recordings erased: %lld, with %lld MiB\n", n, (bytes + (1 << 20) - 1) >> 20);
    return rv;
}

static const struct cli_option item_options[] = {
    ADMIN_WORD(0, "CHANNEL"),
    ADMIN_BROADCAST("[BROADCAST]"),
    ADMIN_LENIENT_REASON,
    {.table = admin_options},
    {0},
};

const struct cli_command *const cli_trash_commands[] = {
    &(const struct cli_command){
        .name = "list",
        .summary = "list deleted channels and recordings",
        .doc = "List the channels and recordings that can be restored, and until when.",
        .options = ADMIN_ROWS(ADMIN_WORD(0, "[CHANNEL]")),
        ADMIN_REQUEST("GET", "/api/admin/trash/channels", .run = list_all),
    },
    &(const struct cli_command){
        .name = "restore",
        .summary = "bring a channel or a recording back",
        .doc = "Bring back a deleted channel, or with BROADCAST one recording.",
        .options = item_options,
        ADMIN_REQUEST("POST", CHANNEL "/restore", .done = "channel $0 restored", .run = restore),
    },
    &(const struct cli_command){
        .name = "erase",
        .summary = "erase a channel or a recording now",
        .doc = "Erase a channel that is in the trash now, or with BROADCAST one recording. Nobody "
               "can undo this.",
        .options = item_options,
        ADMIN_REQUEST("DELETE", CHANNEL, .done = "channel $0 erased", .run = erase),
    },
    &(const struct cli_command){
        .name = "empty",
        .summary = "erase all recordings in the trash now",
        .doc = "Erase all recordings in the trash now, or those of one channel. Deleted channels "
               "stay there. Nobody can undo this.",
        .options = ADMIN_ROWS(ADMIN_WORD(0, "[CHANNEL]"), ADMIN_LENIENT_REASON),
        ADMIN_REQUEST("DELETE", RECORDING, .run = empty),
    },
    NULL,
};
