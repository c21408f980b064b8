/* weir https NAME: gets a certificate for the page with an ACME client, uacme, and gives it to all
 * nodes. The certificate authority asks http://NAME/ for an answer, at any node: this program is
 * the client's hook, too, and tells all of them. */
#include "clients/cli/https.h"

#include <argp.h>
#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/text/strbuf.h"
#include "clients/cli/config_file.h"
#include "clients/cli/restore/hold.h"
#include "clients/cli/setup/files.h"
#include "net/tls_certs.h"

#define PATH_SIZE   1024
#define FILE_MAX    60000
#define NAMES_MAX   16
#define NAME_SIZE   256
#define NOT_DUE     1 /* exit status of uacme: the present certificate is still good */
#define DIR_DEFAULT "/var/lib/weir/acme"

enum { KEY_ACME = 0x1000, KEY_DIR, KEY_KEEP, KEY_HOOK, KEY_RELAY };

struct https_args {
    struct cli_cluster cluster;
    const char *acme, *dir;
    const char *relay; /* its data folder; NULL: the certificate is for the nodes */
    bool hook, keeps_names;
    const char *words[NAMES_MAX];
    unsigned n_words;
    char kept[NAMES_MAX][NAME_SIZE]; /* memory of the words that --keep-names adds */
};

static const struct argp_option options[] = {
    {"acme", KEY_ACME, "URL", 0, "Directory of the certificate authority (default: Let's Encrypt)",
     0},
    {"dir", KEY_DIR, "DIR", 0, "Folder for keys and certificates (default: " DIR_DEFAULT ")", 0},
    {"keep-names", KEY_KEEP, NULL, 0,
     "Also order the other names of this node's certificate, if that is for NAME", 0},
    {"hook", KEY_HOOK, NULL, OPTION_HIDDEN, NULL, 0},
    {"for-relay", KEY_RELAY, "FOLDER", OPTION_HIDDEN, NULL, 0},
    {0},
};

static error_t parse(int key, char *arg, struct argp_state *state)
{
    struct https_args *a = state->input;
    switch (key) {
    case ARGP_KEY_INIT:
        state->child_inputs[0] = &a->cluster;
        return 0;
    case KEY_ACME:
        a->acme = arg;
        return 0;
    case KEY_DIR:
        a->dir = cli_take_path(state, "--dir", arg);
        return 0;
    case KEY_KEEP:
        a->keeps_names = true;
        return 0;
    case KEY_HOOK:
        a->hook = true;
        return 0;
    case KEY_RELAY:
        a->relay = arg;
        return 0;
    case ARGP_KEY_ARG:
        if (a->n_words == NAMES_MAX) {
            argp_error(state, "more than %d names", NAMES_MAX);
        }
        if (!a->hook && strlen(arg) >= NAME_SIZE) {
            argp_error(state, "NAME: too long; expected less than %d bytes", NAME_SIZE);
        }
        a->words[a->n_words++] = arg;
        return 0;
    case ARGP_KEY_NO_ARGS:
        argp_error(state, "NAME is missing, such as live.example.org");
        return EINVAL;
    default:
        return ARGP_ERR_UNKNOWN;
    }
}

/* Sends to every node. Returns how many took it. */
static unsigned tell_all(const struct cli_cluster *cluster, const char *path, json_t *body)
{
    unsigned n = 0;
    for (unsigned i = 0; i < cluster->n_http; i++) {
        json_t *answer = NULL;
        const struct web_ask ask = {
            .method = "POST", .path = path, .body = body, .repeatable = true, .node = (int)i};
        n += web_ask(cluster, &ask, &answer) == CLI_OK;
        json_decref(answer);
    }
    json_decref(body);
    return n;
}

bool https_is_token(const char *text)
{
    size_t n = strspn(text, "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_");
    return n > 0 && n <= HTTPS_TOKEN_MAX && text[n] == '\0';
}

/* `folder` is absolute. */
static enum cli_exit write_for_relay(const char *folder, const char *name, const char *text)
{
    static const struct machine own; /* the files belong to the caller */
    struct error err = {0};
    if (files_make_folder(&own, folder, FILE_PRIVATE, &err) != 0 ||
        files_write(&own, machine_path(folder, name).text, text, strlen(text), FILE_PRIVATE,
                    &err) != 0) {
        return cli_fail(CLI_FAILED, "%s", err.text);
    }
    return CLI_OK;
}

static enum cli_exit run_relay_hook(const struct https_args *a)
{
    const struct machine_path folder = machine_path(a->relay, HTTPS_RELAY_ANSWERS);
    if (strcmp(a->words[1], "http-01") != 0 || !https_is_token(a->words[3])) {
        return CLI_FAILED;
    }
    if (strcmp(a->words[0], "begin") == 0) {
        return write_for_relay(folder.text, a->words[3], a->words[4]);
    }
    (void)unlink(machine_path(folder.text, a->words[3]).text);
    return CLI_OK;
}

/* METHOD TYPE NAME TOKEN ANSWER, from uacme. */
static enum cli_exit run_hook(const struct https_args *a)
{
    if (a->n_words != 5) {
        return CLI_USAGE;
    }
    if (a->relay != NULL) {
        return run_relay_hook(a);
    }
    if (strcmp(a->words[0], "begin") != 0) {
        return CLI_OK;
    }
    if (strcmp(a->words[1], "http-01") != 0) {
        return CLI_FAILED; /* uacme offers the next type */
    }
    json_t *body = json_pack("{s:s, s:s}", "token", a->words[3], "answer", a->words[4]);
    return tell_all(&a->cluster, "/internal/https/challenge", body) > 0 ? CLI_OK : CLI_FAILED;
}

/* A script: the client's hook takes no arguments of its own. */
static enum cli_exit write_hook(const char *path, const struct https_args *a)
{
    char program[PATH_SIZE];
    ssize_t n = readlink("/proc/self/exe", program, sizeof(program) - 1);
    FILE *f = n > 0 ? fopen(path, "we") : NULL;
    if (f == NULL) {
        return cli_fail(CLI_FAILED, "%s: %s", path, strerror(errno));
    }
    program[n] = '\0';
    if (access(program, X_OK) != 0) { /* an upgrade has replaced the file of a running relay */
        (void)snprintf(program, sizeof(program), "/proc/%ld/exe", (long)getpid());
    }
    if (a->relay != NULL) {
        (void)setenv("RELAY_FOLDER", a->relay, 1);
    } else if (a->cluster.config_path != NULL) {
        (void)setenv("WEIR_CONFIG", a->cluster.config_path, 1);
    }
    (void)setenv("WEIR_PROGRAM", program, 1);
    (void)fprintf(f, "#!/bin/sh\nexec \"$WEIR_PROGRAM\" https --hook%s -- \"$@\"\n",
                  a->relay != NULL ? " --for-relay \"$RELAY_FOLDER\"" : "");
    return fclose(f) == 0 && chmod(path, 0700) == 0
               ? CLI_OK
               : cli_fail(CLI_FAILED, "%s: %s", path, strerror(errno));
}

/* The client's exit status; negative: it did not run. */
static int run(char *const argv[])
{
    int status = 0;
    pid_t pid = fork();
    if (pid == 0) {
        (void)execvp(argv[0], argv);
        _exit(127);
    }
    return pid > 0 && waitpid(pid, &status, 0) == pid && WIFEXITED(status) ? WEXITSTATUS(status)
                                                                           : -1;
}

static int run_client(const struct https_args *a, const char *hook, bool account)
{
    char *argv[NAMES_MAX + 12];
    unsigned n = 0;
    argv[n++] = (char *)(uintptr_t)"uacme";
    argv[n++] = (char *)(uintptr_t)"-y";
    argv[n++] = (char *)(uintptr_t)"-c";
    argv[n++] = (char *)(uintptr_t)a->dir;
    if (a->acme != NULL) {
        argv[n++] = (char *)(uintptr_t)"-a";
        argv[n++] = (char *)(uintptr_t)a->acme;
    }
    if (account) {
        argv[n++] = (char *)(uintptr_t)"new";
    } else {
        argv[n++] = (char *)(uintptr_t)"-h";
        argv[n++] = (char *)(uintptr_t)hook;
        argv[n++] = (char *)(uintptr_t)"issue";
        for (unsigned i = 0; i < a->n_words; i++) {
            argv[n++] = (char *)(uintptr_t)a->words[i];
        }
    }
    argv[n] = NULL;
    return run(argv);
}

/* uacme writes the account's key before it registers, so a key does not prove that the authority
 * knows the account. Registering fails if it does. */
static int issue(const struct https_args *a, const char *hook)
{
    char key[PATH_SIZE];
    (void)snprintf(key, sizeof(key), "%s/private/key.pem", a->dir);
    if (access(key, R_OK) == 0) {
        int status = run_client(a, hook, false);
        if (status == 0 || status == NOT_DUE) {
            return status;
        }
    }
    int status = run_client(a, hook, true);
    return status == 0 ? run_client(a, hook, false) : status;
}

static json_t *read_text(const char *path)
{
    static char text[FILE_MAX];
    FILE *f = fopen(path, "re");
    size_t n = f != NULL ? fread(text, 1, sizeof(text) - 1, f) : 0;
    if (f != NULL) {
        (void)fclose(f);
    }
    text[n] = '\0';
    return n > 0 ? json_string(text) : NULL;
}

static enum cli_exit install_for_relay(const struct https_args *a, json_t *pair, bool renewed)
{
    const struct machine_path folder = machine_path(a->relay, "https");
    enum cli_exit rv =
        write_for_relay(folder.text, "cert.key", json_string_value(json_object_get(pair, "key")));
    if (rv == CLI_OK) {
        rv = write_for_relay(folder.text, "cert.pem",
                             json_string_value(json_object_get(pair, "cert")));
    }
    if (rv == CLI_OK) {
        printf("%s: %s certificate\n", a->words[0], renewed ? "new" : "present");
    }
    json_decref(pair);
    return rv;
}

static enum cli_exit install(const struct https_args *a, bool renewed)
{
    char cert[PATH_SIZE], key[PATH_SIZE];
    (void)snprintf(cert, sizeof(cert), "%s/%s/cert.pem", a->dir, a->words[0]);
    (void)snprintf(key, sizeof(key), "%s/private/%s/key.pem", a->dir, a->words[0]);
    json_t *body = json_pack("{s:o, s:o}", "cert", read_text(cert), "key", read_text(key));
    if (body == NULL) {
        return cli_fail(CLI_FAILED, "%s or %s: can't be read", cert, key);
    }
    if (a->relay != NULL) {
        return install_for_relay(a, body, renewed);
    }
    unsigned n = tell_all(&a->cluster, "/internal/https/certificate", body);
    printf("%s: %s certificate, used by %u of %u nodes\n", a->words[0], renewed ? "new" : "present",
           n, a->cluster.n_http);
    return n == a->cluster.n_http ? CLI_OK
                                  : cli_fail(CLI_FAILED, "run this again when all nodes are up");
}

static enum cli_exit obtain(struct https_args *a)
{
    char hook[PATH_SIZE];
    a->dir = a->dir != NULL ? a->dir : DIR_DEFAULT;
    (void)snprintf(hook, sizeof(hook), "%s/hook", a->dir);
    if (mkdir(a->dir, 0700) != 0 && errno != EEXIST) {
        return cli_fail(CLI_FAILED, "%s: %s", a->dir, strerror(errno));
    }
    enum cli_exit rv = write_hook(hook, a);
    if (rv != CLI_OK) {
        return rv;
    }
    int status = issue(a, hook);
    if (status == 127) {
        return cli_fail(CLI_FAILED, "uacme is not installed: apt-get install uacme");
    }
    if (status != 0 && status != NOT_DUE) {
        return cli_fail(CLI_FAILED,
                        "no certificate: this machine must reach the certificate authority, and "
                        "http://%s/%s must reach %s `http` port from outside",
                        a->words[0], a->n_words > 1 ? " and each other name" : "",
                        a->relay != NULL ? "this relay's" : "a node's");
    }
    return install(a, status == 0);
}

/* A replaced process of the relay may have left a client running. That one inherited the lock. */
static enum cli_exit obtain_for_relay(struct https_args *a)
{
    static char folder[PATH_MAX];
    static struct machine_path dir;
    int lock = open(a->relay, O_RDONLY | O_DIRECTORY);
    if (lock < 0 || flock(lock, LOCK_EX) != 0 || realpath(a->relay, folder) == NULL) {
        return cli_fail(CLI_FAILED, "%s: %s", a->relay, strerror(errno));
    }
    dir = machine_path(folder, "acme");
    a->relay = folder;
    a->dir = dir.text;
    return obtain(a);
}

static void keep_name(void *data, const char *name)
{
    struct https_args *a = data;
    for (unsigned i = 0; i < a->n_words; i++) {
        if (strcasecmp(a->words[i], name) == 0) {
            return;
        }
    }
    /* The node can write that file, and the name becomes an argument of uacme. */
    if (!isalnum((unsigned char)name[0])) {
        return;
    }
    /* The other names must still be renewed. */
    if (a->n_words == NAMES_MAX || !str_copy(a->kept[a->n_words], NAME_SIZE, name)) {
        (void)fprintf(stderr, "%.80s is left out: at most %d names of %d bytes can be ordered\n",
                      name, NAMES_MAX, NAME_SIZE - 1);
        return;
    }
    a->words[a->n_words] = a->kept[a->n_words];
    a->n_words++;
}

/* Each machine's timer knows only the site's name, and its certificate goes to all nodes. */
static enum cli_exit keep_names(struct https_args *a)
{
    struct config *config = NULL;
    enum cli_exit rv = cli_config_load(a->cluster.config_path, &config);
    if (rv != CLI_OK) {
        return rv;
    }
    const struct machine_path cert = machine_path(config->data_dir, "https/cert.pem");
    if (tls_certs_file_names(cert.text, a->words[0])) {
        tls_certs_file_each_name(cert.text, keep_name, a);
    }
    free(config);
    return CLI_OK;
}

static enum cli_exit obtain_for_nodes(struct https_args *a)
{
    enum cli_exit rv = restore_refuse_if_held(&a->cluster, "order certificates");
    if (rv == CLI_OK && a->keeps_names) {
        rv = keep_names(a);
    }
    return rv != CLI_OK ? rv : obtain(a);
}

static int cli_https(int argc, char **argv)
{
    const struct argp argp = {
        .options = options,
        .parser = parse,
        .args_doc = "NAME [NAME...]",
        .doc =
            "Get a certificate for the page's host names and give it to all nodes. Run it daily: "
            "it renews the certificate when that is due.\v" CLI_EXIT_HELP,
        .children = cli_cluster_children};
    struct https_args a = {0};
    if (argp_parse(&argp, argc, argv, 0, NULL, &a) != 0) {
        return CLI_USAGE;
    }
    enum cli_exit rv = a.relay != NULL ? CLI_OK : cli_cluster_resolve(&a.cluster);
    if (rv != CLI_OK) {
        return (int)rv;
    }
    if (a.hook) {
        return (int)run_hook(&a);
    }
    return (int)(a.relay != NULL ? obtain_for_relay(&a) : obtain_for_nodes(&a));
}

const struct cli_command cli_https_commands[] = {{"", "NAME", cli_https}, {0}};
