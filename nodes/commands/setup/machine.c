#include "nodes/commands/setup/machine.h"

#include <errno.h>
#include <fcntl.h>
#include <pwd.h>
#include <string.h>
#include <strings.h>
#include <sys/file.h>
#include <unistd.h>

#include "base/text/strbuf.h"
#include "nodes/commands/setup/files.h"
#include "nodes/commands/setup/site_address.h"
#include "nodes/commands/setup/unit.h"

#define NAME_CHARACTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_"
#define FILE_NAME_ROOM  96 /* in a path of the configuration, behind its folder */

/* --- Options --- */

static void take_port(struct cli_parser *p, char *arg)
{
    struct machine *m = p->args;
    size_t n = strcspn(arg, "=");
    uint64_t port = 0;
    for (unsigned i = 0; i < NODE_ADDRESSES && arg[n] == '='; i++) {
        const char *name = node_addresses[i].name;
        if (strlen(name) == n && strncasecmp(arg, name, n) == 0 &&
            cli_parse_u64(arg + n + 1, 1, UINT16_MAX, &port)) {
            node_address_at(&m->ports, i)->port = (uint16_t)port;
            return;
        }
    }
    cli_refuse(p, "--port: expected a name and a port such as http=8080, not '%s'", arg);
}

static bool is_setting_of(const char *setting, const char *option)
{
    size_t n = strcspn(setting, " \t=");
    return strlen(option) == n && strncmp(setting, option, n) == 0;
}

static void take_setting(struct cli_parser *p, char *arg)
{
    struct machine *m = p->args;
    static const char *const derived[] = {
        "node.name", "node.data", "cluster.node", "cluster.join", "tls.ca", "tls.cert", "tls.key",
    };
    if (strchr(arg, '=') == NULL || strpbrk(arg, "\r\n") != NULL) {
        cli_refuse(p, "--set: expected OPTION=VALUE on one line, not '%s'", arg);
    }
    for (size_t i = 0; i < sizeof(derived) / sizeof(derived[0]); i++) {
        if (is_setting_of(arg, derived[i])) {
            cli_refuse(p, "--set: %s follows from the other options", derived[i]);
        }
    }
    if (m->n_sets == MACHINE_SETS_MAX) {
        cli_refuse(p, "--set: at most %d times", MACHINE_SETS_MAX);
    }
    m->sets[m->n_sets++] = arg;
}

/* It is also the name of the certificate's files, beside those of the authority. */
static bool is_node_name(const char *name)
{
    size_t n = strlen(name);
    return n > 0 && n < CONFIG_NAME_MAX && strspn(name, NAME_CHARACTERS) == n &&
           strcmp(name, "ca") != 0;
}

static void take_name(struct cli_parser *p, char *text)
{
    if (!is_node_name(text)) {
        cli_refuse(p, "--name: expected 1 to 63 letters, digits, - and _, other than ca");
    }
}

static void take_host(struct cli_parser *p, char *text)
{
    if (!site_host_parse(text, p->member)) {
        cli_refuse(p, "%s: '%s' is no name or address to connect to, without a port", p->row->name,
                   text);
    }
}

void machine_take_url(struct cli_parser *p, char *text)
{
    struct error err = {0};
    if (site_address_parse(text, p->member, &err) != 0) {
        cli_refuse(p, "--url: %s", err.text);
    }
}

#define CLI_ARGS struct machine
const struct cli_option machine_node_options[] = {
    {.help = "The node:"},
    {"--host", "HOST", "Its address for other nodes (default: one of this machine)",
     CLI_MEMBER(host), .take = take_host},
    {"--public", "HOST", "Its address for viewers, encoders and Kafka's clients, if that differs",
     CLI_MEMBER(public_host), .take = take_host},
    {"--whip-host", "HOST", "Its public address for WHIP encoders, behind NAT or a proxy",
     CLI_MEMBER(whip_host), .take = take_host},
    {"--name", "NAME", "Its name (default: n1, n2, ...)", CLI_TEXT(name), .take = take_name},
    {"--port", "NAME=PORT",
     "A port: http, https, rtmp, rtmps, srt, whip, kafka, peer, broker or internal; repeatable",
     .take = take_port},
    {"--set", "OPTION=VALUE", "A further line of the configuration; repeatable",
     .take = take_setting},
    {"--data", "DIR",
     "The data folder (default: " MACHINE_DATA "; for another FILE, data beside it)",
     CLI_TEXT(data_given)},
    {"--no-start", NULL, "Only write the files", CLI_FLAG(no_start)},
    {0},
};

const struct cli_option machine_options[] = {
    {"--config", "FILE",
     "The configuration to write (default: $WEIR_CONFIG, then " CONFIG_PATH_DEFAULT ")",
     CLI_TEXT(config_given)},
    {.table = machine_node_options},
    {0},
};

bool machine_sets(const struct machine *m, const char *option)
{
    for (unsigned i = 0; i < m->n_sets; i++) {
        if (is_setting_of(m->sets[i], option)) {
            return true;
        }
    }
    return false;
}

/* --- Places --- */

struct machine_path machine_path(const char *folder, const char *name)
{
    struct machine_path path;
    (void)snprintf(path.text, sizeof(path.text), "%.511s/%.500s", folder, name);
    return path;
}

struct machine_path machine_shell_word(const char *path)
{
    struct machine_path word;
    struct strbuf b = strbuf_over(word.text, sizeof(word.text));
    if (strpbrk(path, " \t!\"#$&'()*;<>?[\\]`{|}") == NULL) {
        strbuf_put(&b, path);
        return word;
    }
    strbuf_put(&b, "'");
    for (; *path != '\0'; path++) {
        if (*path == '\'') {
            strbuf_put(&b, "'\\''");
        } else {
            strbuf_put_n(&b, path, 1);
        }
    }
    strbuf_put(&b, "'");
    return word;
}

/* The node may be started in any folder. */
static int make_absolute(const char *path, char ret_path[CONFIG_PATH_MAX], struct error *err)
{
    char here[CONFIG_PATH_MAX] = "";
    if (path[0] == '\0' || path[0] == '~' || strpbrk(path, "\"\r\n") != NULL) {
        return error_set(err, WEIR_ECONFIG,
                         "'%.100s': expected a path without a leading ~, quotes or line ends",
                         path);
    }
    if (path[0] != '/' && getcwd(here, sizeof(here)) == NULL) {
        return error_errno(err, "the current folder");
    }
    if (!str_format(ret_path, CONFIG_PATH_MAX - FILE_NAME_ROOM, "%s%s%s", here,
                    here[0] != '\0' ? "/" : "", path)) {
        return error_set(err, WEIR_ETOOBIG, "%.100s: the path is too long", path);
    }
    for (size_t n = strlen(ret_path); n > 1 && ret_path[n - 1] == '/'; n--) {
        ret_path[n - 1] = '\0';
    }
    return 0;
}

static int find_places(struct machine *m, struct error *err)
{
    int rc = make_absolute(config_path(m->config_given), m->config, err);
    if (rc != 0) {
        return rc;
    }
    memcpy(m->folder, m->config, sizeof(m->folder));
    char *slash = strrchr(m->folder, '/');
    slash[slash == m->folder] = '\0';
    if (m->data_given != NULL) {
        return make_absolute(m->data_given, m->data, err);
    }
    if (strcmp(m->config, CONFIG_PATH_DEFAULT) == 0) {
        return make_absolute(MACHINE_DATA, m->data, err);
    }
    return make_absolute(machine_path(m->folder, "data").text, m->data, err);
}

static void find_user(struct machine *m)
{
    const struct passwd *user = getpwnam(MACHINE_USER);
    m->uid = geteuid();
    m->gid = getegid();
    if (m->uid == 0 && user != NULL && strcmp(m->config, CONFIG_PATH_DEFAULT) == 0) {
        m->is_packaged = true;
        m->has_systemd = access("/run/systemd/system", F_OK) == 0;
        m->uid = user->pw_uid;
        m->gid = user->pw_gid;
    }
}

static int lock_folder(struct machine *m, struct error *err)
{
    if (files_make_folder(m, m->folder, FILE_SHARED, err) != 0 || access(m->folder, W_OK) != 0) {
        return error_set(err, WEIR_ECONFIG,
                         "%.150s can't be written: run this as root, or name a file with --config",
                         m->folder);
    }
    m->lock_fd = open(m->folder, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (m->lock_fd < 0) {
        return error_errno(err, "open %s", m->folder);
    }
    if (flock(m->lock_fd, LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK) {
        machine_close(m);
        return error_set(err, WEIR_EEXISTS, "another command is setting up %.150s", m->folder);
    }
    return 0;
}

int machine_open(struct machine *m, struct error *err)
{
    int rc = find_places(m, err);
    if (rc != 0) {
        return rc;
    }
    find_user(m);
    if (m->has_systemd && !m->no_start && unit_is_missing("weir")) {
        return error_set(err, WEIR_ECONFIG,
                         "the service weir is not installed; run the archive's `install` or "
                         "install the package, or name another file with --config");
    }
    if (m->has_systemd && !m->no_start && strcmp(m->data, MACHINE_DATA) != 0) {
        return error_set(err, WEIR_ECONFIG,
                         "--data: the service can write only to " MACHINE_DATA "; mount the disk "
                         "there, or use --no-start and add ReadWritePaths= to the unit");
    }
    return lock_folder(m, err);
}

void machine_close(struct machine *m)
{
    (void)close(m->lock_fd);
}

int machine_check_unused(const struct machine *m, struct error *err)
{
    if (faccessat(AT_FDCWD, m->config, F_OK, AT_SYMLINK_NOFOLLOW) == 0) {
        return error_set(err, WEIR_EEXISTS,
                         "%.120s exists, so nothing was changed. `weir user setup-link` prints "
                         "the link for that site's first operator. To start again, see "
                         "\"Uninstall\" in the installation guide",
                         m->config);
    }
    if (access(machine_path(m->data, "node").text, F_OK) == 0 ||
        access(machine_path(m->data, "log").text, F_OK) == 0) {
        return error_set(err, WEIR_EEXISTS,
                         "%.120s has the data of a node, so nothing was changed. Bring back its "
                         "configuration, or move the data away",
                         m->data);
    }
    return 0;
}
