#include "nodes/doctor/command.h"

#include <errno.h>
#include <pwd.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#include "base/text/strbuf.h"
#include "clients/cli/config_file.h"
#include "clients/cli/instance.h"
#include "config/origin.h"
#include "config/site_move.h"
#include "nodes/bootstrap/members.h"
#include "nodes/doctor/output.h"
#include "nodes/doctor/proxy.h"
#include "nodes/doctor/run.h"

#define TIMEOUT_MS_MAX 3600000

#define LATE_DISK    "The disk of node.data may be stuck or overloaded. See `dmesg`."
#define LATE_NETWORK "Check the network and the name servers, or raise --timeout."
#define LATE_SYSTEMD "See `systemctl status`."
#define LATE_NAMES   "Check the name servers in /etc/resolv.conf."

/* In the order of the output. Checks of one subject are adjacent. */
static const struct doctor_check checks[] = {
    {"config", doctor_check_config, .if_late = LATE_DISK},
    {"config", doctor_check_unit, .if_late = LATE_SYSTEMD, .keeps_root = true},
    {"cluster", doctor_check_node, .if_late = LATE_NETWORK, .count = doctor_count_nodes},
    {"cluster", doctor_check_other_members, .if_late = LATE_NETWORK},
    {"cluster", doctor_check_problems, .if_late = LATE_NETWORK},
    {"ports", doctor_check_ports, .if_late = LATE_NETWORK, .count = doctor_count_nodes,
     .keeps_root = true},
    {"ports", doctor_check_whip, .if_late = LATE_NAMES, .count = doctor_count_whip,
     .keeps_root = true},
    {"dns", doctor_check_name, .if_late = LATE_NAMES, .count = doctor_count_names},
    {"certificates", doctor_check_certificates, .if_late = LATE_DISK},
    {"certificates", doctor_check_renewal, .if_late = LATE_SYSTEMD, .keeps_root = true},
    {"site", doctor_check_site, .if_late = LATE_NETWORK, .count = doctor_count_sites},
    {"site", doctor_check_proxy_only, .if_late = "Raise --timeout.",
     .count = doctor_count_proxy_only},
    {"clocks", doctor_check_synchronisation, .if_late = "Raise --timeout."},
    {"clocks", doctor_check_clock, .if_late = LATE_NETWORK, .count = doctor_count_nodes},
    {"disk", doctor_check_disk, .if_late = LATE_DISK},
    {"limits", doctor_check_limits, .if_late = LATE_DISK, .keeps_root = true},
    {"encoders", doctor_check_encoders, .if_late = "See `dmesg`, or raise --timeout.",
     .keeps_root = true},
    {"mail", doctor_check_mail, .if_late = LATE_NETWORK},
    {"sso", doctor_check_sso_provider, .if_late = LATE_NETWORK},
    {"sso", doctor_check_sso, .if_late = LATE_NETWORK},
    {"payments", doctor_check_payments, .if_late = LATE_NETWORK},
    {"bucket", doctor_check_bucket, .if_late = LATE_NETWORK},
    {"speech", doctor_check_speech, .if_late = LATE_NETWORK},
    {"backup", doctor_check_backup, .if_late = LATE_NETWORK},
    {"backup", doctor_check_backup_unit, .if_late = LATE_SYSTEMD, .keeps_root = true},
};
#define SUBJECTS                                                                                   \
    "config, cluster, ports, dns, certificates, site, clocks, disk, limits, encoders, mail, "      \
    "sso, payments, bucket, speech, backup"
#define N_CHECKS (sizeof(checks) / sizeof(checks[0]))

/* --- Arguments --- */

struct arguments {
    struct doctor doctor;
    struct config config;
    const char *given_path;
    bool json, has_subject;
    bool chosen[N_CHECKS];
};

static struct doctor_text subject_names(void)
{
    struct doctor_text names = {""};
    for (size_t i = 0; i < N_CHECKS; i++) {
        if (i == 0 || strcmp(checks[i].subject, checks[i - 1].subject) != 0) {
            doctor_list_add(&names, checks[i].subject);
        }
    }
    return names;
}

/* `subject` NULL: all. False: there is no such subject. */
static bool choose(struct arguments *a, const char *subject)
{
    bool found = false;
    for (size_t i = 0; i < N_CHECKS; i++) {
        if (subject == NULL || strcasecmp(subject, checks[i].subject) == 0) {
            a->chosen[i] = true;
            found = true;
        }
    }
    return found;
}

static bool is_mail_address(const char *text)
{
    const char *at = strchr(text, '@');
    return at != NULL && at != text && at[1] != '\0' && strlen(text) < CONFIG_URL_MAX &&
           strpbrk(text, " \t\r\n<>,") == NULL;
}

static void take_user(struct cli_parser *p, char *name)
{
    struct arguments *a = p->args;
    const struct passwd *user = getpwnam(name);
    if (user == NULL) {
        cli_refuse(p, "--user: this machine has no user '%s'", name);
    }
    if (geteuid() != 0 && geteuid() != user->pw_uid) {
        cli_refuse(p, "--user: only root can check as another user");
    }
    a->doctor.user = name;
}

static void take_mail_address(struct cli_parser *p, char *text)
{
    if (!is_mail_address(text)) {
        cli_refuse(p, "--mail-to: expected one address, such as ann@example.org");
    }
    (void)choose(p->args, "mail");
}

static void take_subject(struct cli_parser *p, char *text)
{
    if (!choose(p->args, text)) {
        cli_refuse(p, "no subject '%s'; there are %s", text, subject_names().text);
    }
}

#define CLI_ARGS struct arguments
static const struct cli_option options[] = {
    {"[SUBJECT...]", CLI_FLAG(has_subject), .take = take_subject, .repeats = true},
    {"--json", NULL, "Print JSON", CLI_FLAG(json)},
    {"--timeout", "MS",
     "Timeout for a response, in milliseconds. The command ends after three times that",
     CLI_NUMBER(doctor.timeout_ms, 1, TIMEOUT_MS_MAX), .initial = "10000"},
    {"--mail-to", "ADDRESS", "Also send a test e-mail to this address", CLI_TEXT(doctor.mail_to),
     .take = take_mail_address},
    {"--user", "NAME", "As root: check as this user (default: the owner of the data folder)",
     .take = take_user},
    {CLI_INCLUDE(given_path, cli_config_options)},
    {CLI_INCLUDE(doctor.instance, cli_instance_options)},
    {0},
};

/* --- Running --- */

/* Returns the number of runs. `runs` NULL: only counts them. */
static size_t plan(const struct arguments *a, struct doctor_run *runs)
{
    size_t n = 0;
    for (size_t i = 0; i < N_CHECKS; i++) {
        unsigned items = checks[i].count != NULL ? checks[i].count(a->doctor.config) : 1;
        for (unsigned item = 0; a->chosen[i] && item < items; item++, n++) {
            if (runs != NULL) {
                runs[n] = (struct doctor_run){.check = &checks[i], .item = item};
            }
        }
    }
    return n;
}

static enum cli_exit check_all(const struct arguments *a)
{
    struct doctor_output out;
    size_t n = plan(a, NULL);
    struct doctor_run *runs = calloc(n + 1, sizeof(*runs));
    if (runs == NULL) {
        return cli_fail(CLI_FAILED, "out of memory");
    }
    (void)plan(a, runs);
    enum cli_exit rv = doctor_run_all(&a->doctor, runs, n);
    doctor_output_begin(&out, a->json);
    for (size_t i = 0; i < n; i++) {
        struct finding finding;
        for (size_t at = 0; at < runs[i].findings.len; at += sizeof(finding)) {
            memcpy(&finding, runs[i].findings.data + at, sizeof(finding));
            doctor_output_add(&out, runs[i].check->subject, finding);
        }
        bytes_close(&runs[i].findings);
    }
    free(runs);
    enum cli_exit verdict = doctor_output_end(&out);
    return rv != CLI_OK ? rv : verdict;
}

static enum cli_exit report_unusable_config(const struct arguments *a, const struct error *err)
{
    struct doctor_output out;
    struct finding finding = {.status = FINDING_PROBLEM};
    const char *remedy = "Correct it; `man weir.conf` lists the options.";
    if (err->code == -EACCES) {
        finding.status = FINDING_UNKNOWN;
        remedy = "Run `weir doctor` as root or as the node's user.";
    } else if (err->code == -ENOENT) {
        remedy =
            "Name the node's configuration with --config FILE, or create one with `weir init`.";
    }
    (void)str_shorten(finding.text, sizeof(finding.text), "%s", err->text);
    (void)str_shorten(finding.remedy, sizeof(finding.remedy), "%s Nothing else was checked.",
                      remedy);
    if (err->code == -ENOENT && strcmp(a->doctor.config_path, CONFIG_PATH_DEFAULT) == 0 &&
        doctor_machine_has_relay()) {
        finding = doctor_relay_finding();
    }
    doctor_output_begin(&out, a->json);
    doctor_output_add(&out, "config", finding);
    return doctor_output_end(&out);
}

static void take_host(struct config_address *line, const struct config_address *recorded)
{
    if (line->port == recorded->port) {
        *line = *recorded;
    }
}

/* Other nodes may have changed their public hosts since this file was written. */
static void update_hosts(struct config *config)
{
    struct members members = {0};
    (void)members_read(config, &members);
    for (const struct config_node *m = members.at; m < members.at + members.n; m++) {
        const struct config_node *known = config_node_by_id(config, m->id);
        if (known == NULL || known == config_self(config) ||
            !config_address_equals(&known->peer, &m->peer)) {
            continue;
        }
        struct config_node *line = &config->nodes[known - config->nodes];
        take_host(&line->https, &m->https);
        take_host(&line->rtmp, &m->rtmp);
        take_host(&line->rtmps, &m->rtmps);
        take_host(&line->srt, &m->srt);
        take_host(&line->whip, &m->whip);
        take_host(&line->kafka, &m->kafka);
    }
}

static int run_command(const struct cli_call *call)
{
    struct arguments *a = call->args;
    struct error err = {0};
    if (!a->has_subject) {
        (void)choose(a, NULL);
    }
    a->doctor.config_path = config_path(a->given_path);
    a->doctor.config = &a->config;
    int rc = cli_instance_load(a->doctor.config_path, &a->doctor.instance, a->doctor.config, &err);
    if (rc != 0) {
        return (int)report_unusable_config(a, &err);
    }
    config_assume_move_port(&a->config);
    update_hosts(&a->config);
    return (int)check_all(a);
}

const struct cli_command doctor_command = {
    .doc = "Check this machine's node, running or stopped, and the services that its configuration "
           "names. Each finding names its remedy. Nothing is changed.",
    .notes = "Subjects: " SUBJECTS ". Without one, all are checked. If the site is behind a "
             "gateway, $" DOCTOR_GATEWAY_VARIABLE " gives the header with its credentials.",
    .exits = "Exit status: 0 no problem, 1 failed, 2 wrong usage, 3 problems were found, 4 none "
             "was found, but something could not be checked. Warnings don't count.",
    CLI_OPTIONS(options),
    .run = run_command,
};
