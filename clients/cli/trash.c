/* weir trash list|restore|erase|empty, weir channel delete and weir broadcast trash */
#include "clients/cli/trash.h"

#include <string.h>
#include <strings.h>

#include "clients/cli/admin.h"
#include "clients/cli/json.h"

#define PATH_BYTES 256
#define NAME_END   128 /* of the path */
#define ID_DIGITS  16
#define CHANNELS   "/api/admin/channels/"
#define ITEM       "CHANNEL [BROADCAST]"

static enum cli_exit make_path(char path[PATH_BYTES], const char *before, const char *channel,
                               const char *rest)
{
    (void)snprintf(path, PATH_BYTES, "%s", before);
    if (!web_put_value(path, NAME_END, channel)) {
        return cli_fail(CLI_USAGE, "CHANNEL: too long");
    }
    size_t n = strlen(path);
    (void)snprintf(path + n, PATH_BYTES - n, "%s", rest);
    return CLI_OK;
}

/* Of a recording in the trash, or with `id` NULL of the channel. */
static enum cli_exit item_path(char path[PATH_BYTES], const char *channel, const char *id,
                               const char *action)
{
    char rest[64];
    if (id == NULL) {
        return make_path(path, "/api/admin/trash/channels/", channel, action);
    }
    if (strlen(id) != ID_DIGITS || strspn(id, "0123456789abcdef") != ID_DIGITS) {
        return cli_fail(CLI_USAGE, "'%s' is not a broadcast's id (16 hex digits)", id);
    }
    (void)snprintf(rest, sizeof(rest), "/trash/%s%s", id, action);
    return make_path(path, CHANNELS, channel, rest);
}

static json_t *reason_json(const struct admin_args *a)
{
    return json_pack("{s:s*}", "reason", a->reason);
}

static void print_item(const struct admin_args *a)
{
    if (a->n_words == 2) {
        printf("broadcast %s of %s", a->words[1], a->words[0]);
    } else {
        printf("channel %s", a->words[0]);
    }
}

/* --- Into the trash --- */

static void print_deleted(const struct admin_args *a, const json_t *answer)
{
    char until[32];
    print_item(a);
    if (admin_number(answer, "until_ms") == 0) {
        printf(" deleted\n");
        return;
    }
    admin_minute(admin_number(answer, "until_ms"), until);
    printf(" is in the trash until %s; to undo this: weir trash restore %s%s%s\n", until,
           a->words[0], a->n_words == 2 ? " " : "", a->n_words == 2 ? a->words[1] : "");
}

int channel_delete(int argc, char **argv)
{
    struct admin_args a = {.options = ADMIN_REASON | ADMIN_NOW, .n_words_wanted = 1};
    char path[PATH_BYTES];
    json_t *answer = NULL;
    enum cli_exit rv = admin_parse(
        &a, "NAME",
        "Move a channel to the trash, where `weir trash restore` finds it. After trash.keep_ms, "
        "its recordings, chat and settings are erased, and it is closed.",
        argc, argv);
    rv = rv == CLI_OK ? make_path(path, CHANNELS, a.words[0], "") : rv;
    if (rv != CLI_OK) {
        return rv;
    }
    json_t *body = json_pack("{s:b, s:s*}", "now", a.now, "reason", a.reason);
    if (body == NULL) {
        return cli_fail(CLI_USAGE, "--reason: expected UTF-8");
    }
    rv = admin_ask(&a, "DELETE", path, body, false, &answer);
    if (answer != NULL) {
        print_deleted(&a, answer);
        json_decref(answer);
    }
    return rv;
}

int broadcast_trash(int argc, char **argv)
{
    struct admin_args a = {.options = ADMIN_REASON, .n_words_wanted = 2};
    char path[PATH_BYTES];
    json_t *answer = NULL;
    enum cli_exit rv = admin_parse(&a, "CHANNEL BROADCAST",
                                   "Move a past broadcast to the trash. Until trash.keep_ms have "
                                   "passed, `weir trash restore` brings it back; its owner can't.",
                                   argc, argv);
    rv = rv == CLI_OK ? item_path(path, a.words[0], a.words[1], "") : rv;
    rv = rv == CLI_OK ? admin_ask(&a, "PUT", path, reason_json(&a), true, &answer) : rv;
    if (answer != NULL) {
        print_deleted(&a, answer);
        json_decref(answer);
    }
    return rv;
}

/* --- Out of it --- */

struct change {
    const char *method, *action, *done, *doc;
};

static int change_item(const struct change *change, int argc, char **argv)
{
    struct admin_args a = {.options = ADMIN_REASON, .n_words_wanted = 1, .n_words_optional = 1};
    char path[PATH_BYTES];
    json_t *answer = NULL;
    enum cli_exit rv = admin_parse(&a, ITEM, change->doc, argc, argv);
    rv = rv == CLI_OK ? item_path(path, a.words[0], a.words[1], change->action) : rv;
    rv = rv == CLI_OK ? admin_ask(&a, change->method, path, reason_json(&a), false, &answer) : rv;
    if (answer != NULL) {
        print_item(&a);
        printf(" %s\n", change->done);
        json_decref(answer);
    }
    return rv;
}

static int trash_restore(int argc, char **argv)
{
    const struct change change = {"POST", "/restore", "restored",
                                  "Bring back a deleted channel, or with BROADCAST one recording."};
    return change_item(&change, argc, argv);
}

static int trash_erase(int argc, char **argv)
{
    const struct change change = {"DELETE", "", "erased",
                                  "Erase a channel that is in the trash now, or with BROADCAST one "
                                  "recording. Nobody can undo this."};
    return change_item(&change, argc, argv);
}

/* --- Lists --- */

/* The array `member` of the answer; free it with json_decref. */
static enum cli_exit get_list(const struct admin_args *a, const char *path, const char *member,
                              json_t **ret_list)
{
    const struct web_ask ask = {.method = "GET", .path = path, .repeatable = true, .node = -1};
    json_t *answer = NULL;
    enum cli_exit rv = web_ask(&a->cluster, &ask, &answer);
    *ret_list = json_incref(json_object_get(answer, member));
    json_decref(answer);
    return rv;
}

/* Of the channel in the arguments, else all. */
static enum cli_exit get_recordings(const struct admin_args *a, json_t **ret_list)
{
    char path[PATH_BYTES] = "/api/admin/trash/broadcasts";
    enum cli_exit rv = a->n_words == 1 ? make_path(path, CHANNELS, a->words[0], "/trash") : CLI_OK;
    return rv == CLI_OK ? get_list(a, path, "broadcasts", ret_list) : rv;
}

static void print_list(const json_t *list)
{
    for (size_t i = 0; i < json_array_size(list); i++) {
        const json_t *item = json_array_get(list, i);
        const char *id = admin_text(item, "broadcast");
        char until[32];
        admin_minute(admin_number(item, "until_ms"), until);
        printf("%-25s  %-16s  until %s  %s\n", admin_text(item, "channel"),
               id[0] != '\0' ? id : "(the channel)", until, admin_text(item, "title"));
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

static int trash_list(int argc, char **argv)
{
    struct admin_args a = {.n_words_optional = 1};
    json_t *channels = NULL, *recordings = NULL;
    enum cli_exit rv = admin_parse(
        &a, "[CHANNEL]", "List the channels and recordings that can be restored, and until when.",
        argc, argv);
    rv = rv == CLI_OK ? get_list(&a, "/api/admin/trash/channels", "channels", &channels) : rv;
    rv = rv == CLI_OK ? get_recordings(&a, &recordings) : rv;
    if (a.n_words == 1) {
        keep_only(channels, a.words[0]);
    }
    if (rv == CLI_OK && a.cluster.json) {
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

static enum cli_exit erase_listed(const struct admin_args *a, const json_t *item)
{
    char path[PATH_BYTES];
    json_t *answer = NULL;
    const struct web_ask ask = {
        .method = "DELETE", .path = path, .body = reason_json(a), .node = -1};
    enum cli_exit rv =
        item_path(path, admin_text(item, "channel"), admin_text(item, "broadcast"), "");
    rv = rv == CLI_OK ? web_ask(&a->cluster, &ask, &answer) : rv;
    json_decref(ask.body);
    json_decref(answer);
    return rv;
}

/* A recording that somebody restores or erases meanwhile does not stop the others. */
static int trash_empty(int argc, char **argv)
{
    struct admin_args a = {.options = ADMIN_REASON, .n_words_optional = 1};
    json_t *recordings = NULL;
    json_int_t n = 0, bytes = 0;
    enum cli_exit rv = admin_parse(&a, "[CHANNEL]",
                                   "Erase all recordings in the trash now, or those of one "
                                   "channel. Deleted channels stay there. Nobody can undo this.",
                                   argc, argv);
    rv = rv == CLI_OK ? get_recordings(&a, &recordings) : rv;
    if (rv != CLI_OK) {
        return rv;
    }
    for (size_t i = 0; i < json_array_size(recordings) && rv != CLI_UNAVAILABLE; i++) {
        const json_t *item = json_array_get(recordings, i);
        enum cli_exit erased = erase_listed(&a, item);
        if (erased == CLI_OK) {
            n++;
            bytes += admin_number(item, "bytes");
        } else {
            rv = erased;
        }
    }
    json_decref(recordings);
    if (a.cluster.json) {
        enum cli_exit printed =
            cli_print_json(json_pack("{s:I, s:I}", "erased", n, "bytes", bytes));
        return (int)(rv != CLI_OK ? rv : printed);
    }
    printf("recordings erased: %lld, with %lld MiB\n", n, (bytes + (1 << 20) - 1) >> 20);
    return rv;
}

const struct cli_command cli_trash_commands[] = {
    {"list", "list deleted channels and recordings", trash_list},
    {"restore", "bring a channel or a recording back", trash_restore},
    {"erase", "erase a channel or a recording now", trash_erase},
    {"empty", "erase all recordings in the trash now", trash_empty},
    {0},
};
