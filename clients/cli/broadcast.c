/* weir broadcast list|end|trash|delete|cut|quota */
#include <stdlib.h>
#include <string.h>

#include "clients/cli/admin.h"
#include "clients/cli/trash.h"
#include "config/text.h"

#define LAST_S_MAX 900 /* more is probably meant as milliseconds */

static bool path_of(char path[256], const char *before, const char *name, const char *rest)
{
    (void)snprintf(path, 256, "%s", before);
    if (!web_put_value(path, 200, name)) {
        return false;
    }
    size_t n = strlen(path);
    (void)snprintf(path + n, 256 - n, "%s", rest);
    return true;
}

static void print_broadcast(const json_t *b)
{
    char day[16];
    json_int_t seconds = admin_number(b, "duration_ms") / 1000;
    admin_day(admin_number(b, "started_ms"), day);
    printf("%s  %s  %3d:%02d:%02d%s\n", admin_text(b, "broadcast"), day, (int)(seconds / 3600),
           (int)(seconds / 60 % 60), (int)(seconds % 60),
           json_is_true(json_object_get(b, "live")) ? "  live" : "");
}

static int broadcast_list(int argc, char **argv)
{
    struct admin_args a = {.n_words_wanted = 1};
    char path[256];
    json_t *answer = NULL, *broadcast = NULL;
    size_t i = 0;
    enum cli_exit rv =
        admin_parse(&a, "CHANNEL", "List a channel's broadcasts, newest first.", argc, argv);
    if (rv != CLI_OK) {
        return rv;
    }
    if (!path_of(path, "/api/channels/", a.words[0], "/broadcasts?personal=1")) {
        return cli_fail(CLI_USAGE, "CHANNEL: too long");
    }
    rv = admin_ask(&a, "GET", path, NULL, true, &answer);
    json_array_foreach(json_object_get(answer, "broadcasts"), i, broadcast)
    {
        print_broadcast(broadcast);
    }
    json_decref(answer);
    return rv;
}

static int broadcast_end(int argc, char **argv)
{
    struct admin_args a = {.options = ADMIN_REASON, .n_words_wanted = 1};
    char path[256];
    json_t *answer = NULL;
    enum cli_exit rv =
        admin_parse(&a, "CHANNEL",
                    "End the channel's running broadcast and disconnect its encoder. "
                    "The encoder is refused for a minute, and then while it keeps trying. The "
                    "owner can admit it on the page Go live, or replace the stream key.",
                    argc, argv);
    if (rv != CLI_OK) {
        return rv;
    }
    if (!path_of(path, "/api/admin/channels/", a.words[0], "/end")) {
        return cli_fail(CLI_USAGE, "CHANNEL: too long");
    }
    rv = admin_ask(&a, "POST", path, json_pack("{s:s*}", "reason", a.reason), false, &answer);
    if (answer != NULL) {
        printf("broadcast %s of %s ended\n", admin_text(answer, "broadcast"), a.words[0]);
        json_decref(answer);
    }
    return rv;
}

static void print_purge(const json_t *answer)
{
    const json_t *paths = json_object_get(answer, "purge");
    for (size_t i = 0; i < json_array_size(paths); i++) {
        const char *path = json_string_value(json_array_get(paths, i));
        (void)fprintf(stderr, "%s  %s\n", i == 0 ? "external caches must purge:\n" : "",
                      path != NULL ? path : "");
    }
}

static int broadcast_delete(int argc, char **argv)
{
    struct admin_args a = {.options = ADMIN_REASON, .n_words_wanted = 2};
    char path[256], rest[64];
    json_t *answer = NULL;
    enum cli_exit rv =
        admin_parse(&a, "CHANNEL BROADCAST",
                    "Delete a past broadcast permanently: its video is removed from "
                    "every node. BROADCAST is its id, "
                    "as `weir broadcast list` shows it. `weir broadcast trash` can be undone.",
                    argc, argv);
    if (rv != CLI_OK) {
        return rv;
    }
    if (strlen(a.words[1]) != 16 || strspn(a.words[1], "0123456789abcdef") != 16) {
        return cli_fail(CLI_USAGE, "'%s' is not a broadcast's id (16 hex digits)", a.words[1]);
    }
    (void)snprintf(rest, sizeof(rest), "/broadcasts/%s", a.words[1]);
    if (!path_of(path, "/api/admin/channels/", a.words[0], rest)) {
        return cli_fail(CLI_USAGE, "CHANNEL: too long");
    }
    rv = admin_ask(&a, "DELETE", path, json_pack("{s:s*}", "reason", a.reason), false, &answer);
    if (answer != NULL) {
        printf("broadcast %s of %s deleted\n", a.words[1], a.words[0]);
        print_purge(answer);
        json_decref(answer);
    }
    return rv;
}

/* Seconds, M:SS or H:MM:SS; advances `*text`. -1: it is none. */
static json_int_t take_seconds(const char **text)
{
    json_int_t seconds = 0;
    for (unsigned i = 0; i < 3; i++, ++*text) {
        size_t n = strspn(*text, "0123456789");
        if (n == 0 || n > 7) {
            break;
        }
        seconds = 60 * seconds + strtoll(*text, NULL, 10);
        *text += n;
        if (**text != ':') {
            return seconds;
        }
    }
    return -1;
}

static int broadcast_cut(int argc, char **argv)
{
    struct admin_args a = {.n_words_wanted = 3};
    char path[256];
    json_t *answer = NULL;
    enum cli_exit rv = admin_parse(
        &a, "CHANNEL BROADCAST RANGE",
        "Erase a part of a broadcast permanently, also from its clips. BROADCAST is an id, or "
        "`live`. RANGE is the last seconds, such as 30, or two times, such as 1:02:00-1:02:45.",
        argc, argv);
    if (rv != CLI_OK) {
        return rv;
    }
    const char *rest = a.words[2], *id = strcmp(a.words[1], "live") == 0 ? NULL : a.words[1];
    json_int_t from = take_seconds(&rest);
    bool two = *rest == '-';
    rest += two;
    json_int_t to = two ? take_seconds(&rest) : 0;
    if (from < 0 || *rest != '\0' ||
        (two ? to <= from : from > LAST_S_MAX || strchr(a.words[2], ':') != NULL)) {
        return cli_fail(CLI_USAGE,
                        "RANGE: expected up to %d last seconds, or two times such as 1:00-1:45",
                        LAST_S_MAX);
    }
    if (!path_of(path, "/api/admin/channels/", a.words[0], "/cut")) {
        return cli_fail(CLI_USAGE, "CHANNEL: too long");
    }
    json_t *body = two ? json_pack("{s:s*, s:I, s:I}", "broadcast", id, "from_ms", 1000 * from,
                                   "to_ms", 1000 * to)
                       : json_pack("{s:s*, s:I}", "broadcast", id, "seconds", from);
    rv = admin_ask(&a, "POST", path, body, two, &answer);
    if (answer != NULL) {
        printf("broadcast %s of %s: cut %s%s%s\n", admin_text(answer, "broadcast"), a.words[0],
               two ? "" : "the last ", a.words[2], two ? "" : " s");
        print_purge(answer);
        json_decref(answer);
    }
    return rv;
}

static int broadcast_quota(int argc, char **argv)
{
    struct admin_args a = {.n_words_wanted = 2};
    struct error err = {0};
    char path[256];
    uint64_t mib = 0;
    json_t *answer = NULL;
    enum cli_exit rv =
        admin_parse(&a, "CHANNEL SIZE",
                    "Limit a channel's storage. Its oldest recordings are deleted above SIZE, "
                    "which has a unit, such as 50G. 0: media.quota_mib applies.",
                    argc, argv);
    if (rv != CLI_OK) {
        return rv;
    }
    if (config_text_number(a.words[1], CONFIG_UNIT_MIB, 0, UINT32_MAX, &mib, &err) != 0) {
        return cli_fail(CLI_USAGE, "SIZE: %s", err.text);
    }
    if (mib > 0 && strpbrk(a.words[1], "KMGTkmgt") == NULL) {
        return cli_fail(CLI_USAGE, "SIZE: add a unit, as in 500M or 50G");
    }
    if (!path_of(path, "/api/admin/channels/", a.words[0], "/storage")) {
        return cli_fail(CLI_USAGE, "CHANNEL: too long");
    }
    rv =
        admin_ask(&a, "PUT", path, json_pack("{s:I}", "quota_mib", (json_int_t)mib), true, &answer);
    if (answer != NULL) {
        json_int_t quota = admin_number(answer, "quota_mib");
        printf("%s stores %lld MiB; ", a.words[0],
               (admin_number(answer, "bytes") + (1 << 20) - 1) >> 20);
        printf(quota > 0 ? "its quota is %lld MiB, above which the oldest recordings are deleted\n"
                         : "it has no quota\n",
               quota);
        json_decref(answer);
    }
    return rv;
}

const struct cli_command cli_broadcast_commands[] = {
    {"list", "list a channel's broadcasts", broadcast_list},
    {"end", "end a running broadcast", broadcast_end},
    {"trash", "move a past broadcast to the trash", broadcast_trash},
    {"delete", "delete a past broadcast and its video", broadcast_delete},
    {"cut", "erase a part of a broadcast", broadcast_cut},
    {"quota", "limit the storage of a channel", broadcast_quota},
    {0},
};
