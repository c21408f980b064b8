/* The `weir` command's framework: groups of commands in one table (nodes/commands/table.c), the
 * cluster's addresses, exit codes.
 *
 * A new group takes its commands (options.h), their declaration, and a row in table.c. */
#ifndef CLIENTS_CLI_CLI_H
#define CLIENTS_CLI_CLI_H

#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>

#include "base/env.h"
#include "clients/cli/options.h"
#include "config/config.h"

/* Part of the interface: scripts read them. */
enum cli_exit {
    CLI_OK = 0,
    CLI_FAILED = 1,
    CLI_USAGE = 2,
    CLI_DIFFERENT = 3,   /* `verify` found differences */
    CLI_UNAVAILABLE = 4, /* no answer in time, or the outcome is unknown */
};
#define CLI_EXIT_HELP                                                                              \
    "Exit status: 0 done, 1 failed, 2 wrong usage, 3 verify found differences, 4 no response "     \
    "from the cluster in time or the outcome is unknown."

struct cli_group {
    const char *name;                          /* first word */
    const char *summary;                       /* one line */
    const struct cli_command *const *commands; /* ended by NULL */
};
/* The commands of a group that is itself the command. */
#define CLI_ONLY(command) ((const struct cli_command *const[]){&(command), NULL})

extern const struct cli_command cli_manual_command, cli_completion_command, cli_chat_command,
    cli_health_command, cli_plan_command, cli_replay_command, cli_https_command,
    cli_restore_command, cli_init_command, cli_join_command;
extern const struct cli_command *const cli_log_commands[],
    *const cli_topic_commands[], *const cli_access_commands[],
                                     *const cli_cluster_commands[],
                                         *const cli_user_commands[],
                                             *const cli_channel_commands[],
                                                 *const cli_sub_commands[],
                                                     *const cli_ledger_commands[],
                                                         *const cli_broadcast_commands[],
                                                             *const cli_backup_commands[],
                                                                 *const cli_trash_commands[],
                                                                     *const cli_relays_commands[];
extern const struct cli_command *const cli_schedule_commands[];
extern const struct cli_command *const cli_captions_commands[];
extern const struct cli_command *const cli_user_group_commands[];

/* The parts that need the code of a node, which this layer can't include. */
#define CLI_TABLES 2
struct cli_cluster;
struct cli_program {
    const struct cli_group *tables[CLI_TABLES]; /* each NULL, or ended by an empty group */
    void (*locate_cluster)(struct cli_cluster *cluster, const struct config *config);
};
const struct cli_program *cli_program(void);
/* Counts through all tables. NULL behind the last group. */
const struct cli_group *cli_group_at(size_t i);
/* The group is itself the command, and has no second word. */
bool cli_group_is_command(const struct cli_group *group);
/* A short text as a result, such as "user create". */
struct cli_text {
    char text[48];
};
struct cli_text cli_words_of(const struct cli_group *group, const struct cli_command *command);

/* The whole command: argv as main got it. Returns the exit status. */
int cli_main(const struct cli_program *program, int argc, char **argv);

/* --- The cluster's addresses --- */

/* --config FILE (or WEIR_CONFIG, or CONFIG_PATH_DEFAULT): any node's configuration; or --brokers
 * and --http lists with --secret-file. */
#define CLI_PASSWORD_SIZE 1025
struct cli_cluster {
    const char *config_path, *brokers_text, *http_text, *secret_path; /* as given */
    const char *login, *password_path; /* clients/cli/login.h; NULL: the cluster secret */
    bool json;
    uint32_t timeout_ms;        /* for a whole answer; default 10,000 */
    bool skips_silent_minority; /* see ASK_MINORITY_MS */
    /* Filled by cli_cluster_resolve. */
    struct config_address brokers[CONFIG_NODES_MAX], http[CONFIG_NODES_MAX];
    /* Parallel to http: where requests with the secret go, over TLS when TLS files are given. */
    struct config_address internal[CONFIG_NODES_MAX];
    unsigned n_brokers, n_http;
    char secret[256];
    char password[CLI_PASSWORD_SIZE];
    char tls_ca[CONFIG_PATH_MAX], tls_cert[CONFIG_PATH_MAX],
        tls_key[CONFIG_PATH_MAX]; /* "": plain */
};
/* Ends the message for a refused secret. */
#define CLI_SECRET_HELP                                                                            \
    "; compare cluster.secret (or --secret-file) with the configuration of the nodes"
/* Rows for a struct cli_cluster. */
extern const struct cli_option cli_cluster_options[];
/* Reports why the configuration at `path` could not be read; `given`: the value of --config, or
 * NULL. */
enum cli_exit cli_config_failed(const char *given, const char *path, const struct error *err);
/* Reads the configuration or the lists. On failure the reason is on stderr. */
enum cli_exit cli_cluster_resolve(struct cli_cluster *cluster);
/* For connections to the nodes; NULL: they have no TLS. A process uses one cluster. On failure the
 * reason is on stderr. */
enum cli_exit cli_cluster_sockets(const struct cli_cluster *cluster, struct env **ret_sockets);

/* --- Helpers --- */

/* "weir: ..." on stderr; returns `status`. */
enum cli_exit cli_fail(enum cli_exit status, const char *fmt, ...)
    __attribute__((format(printf, 2, 3)));
#ifdef __clang_analyzer__
#define cli_fail(status, ...) (cli_fail(status, __VA_ARGS__), (status)) /* see base/error.h */
#endif
/* True when standard output can take a secret that is shown only once. Else the reason is on
 * stderr: it is closed, the disk is full, or the reader is gone. */
bool cli_output_ready(void);
/* A part of the output could not be made, for lack of memory. */
void cli_note_incomplete_output(void);
/* The exit status of the process: lost output turns success into failure. */
int cli_finish(int status);
/* cli_finish for every way out of the process, such as --help: for on_exit(). */
void cli_on_exit(int status, void *unused);
/* Reads `-h` as --help where it can mean nothing else: after the command's words. */
void cli_accept_h(int argc, char **argv);
/* Writes buffered output. False: output was lost. */
bool cli_output_flush(void);
/* The exit status for a negative WEIR_E or -errno code. */
enum cli_exit cli_exit_of(int code);
/* A whole number in [min, max], without trailing characters. */
bool cli_parse_u64(const char *text, uint64_t min, uint64_t max, uint64_t *ret_value);
/* RFC 3339 (2026-01-31T12:00:00Z), or milliseconds since 1970. */
bool cli_parse_time(const char *text, int64_t *ret_ms);
/* `format` is that of strftime. The text is empty for a time that is out of range. */
struct cli_text cli_utc_text(int64_t ms, const char *format)
    __attribute__((format(strftime, 2, 0)));
struct cli_text cli_local_text(int64_t ms, const char *format)
    __attribute__((format(strftime, 2, 0)));

#endif
