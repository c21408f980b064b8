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
#include "nodes/doctor/output.h"
#include "nodes/doctor/run.h"

#define TIMEOUT_MS_DEFAULT 10000
#define TIMEOUT_MS_MAX     3600000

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
    {"ports", doctor_check_ports, .if_late = LATE_NETWORK, .count = doctor_count_nodes,
     .keeps_root = true},
    {"dns", doctor_check_name, .if_late = LATE_NAMES, .count = doctor_count_names},
    {"certificates", doctor_check_certificates, .if_late = LATE_DISK},
    {"certificates", doctor_check_renewal, .if_late = LATE_SYSTEMD, .keeps_root = true},
    {"site", doctor_check_site, .if_late = LATE_NETWORK, .count = doctor_count_sites},
    {"clocks", doctor_check_synchronisation, .if_late = "Raise --timeout."},
    {"clocks", doctor_check_clock, .if_late = LATE_NETWORK, .count = doctor_count_nodes},
    {"disk", doctor_check_disk, .if_late = LATE_DISK},
    {"limits", doctor_check_limits, .if_late = LATE_DISK, .keeps_root = true},
    {"mail", doctor_check_mail, .if_late = LATE_NETWORK},
    {"payments", doctor_check_payments, .if_late = LATE_NETWORK},
    {"bucket", doctor_check_bucket, .if_late = LATE_NETWORK},
    {"backup", doctor_check_backup, .if_late = LATE_NETWORK},
    {"backup", doctor_check_backup_unit, .if_late = LATE_SYSTEMD, .keeps_root = true},
};
#define N_CHECKS (sizeof(checks) / sizeof(checks[0]))

/* --- Arguments --- */

enum { KEY_JSON = 0x3000, KEY_TIMEOUT, KEY_MAIL_TO, KEY_USER };

struct arguments {
    struct doctor doctor;
    const char *given_path;
    bool json;
    bool chosen[N_CHECKS];
};

static const struct argp_option options[] = {
    {"json", KEY_JSON, 0, 0, "Print JSON", 0},
    {"timeout", KEY_TIMEOUT, "MS", 0,
     "Longest wait for an answer, milliseconds (10000). The command ends after three times that",
     0},
    {"mail-to", KEY_MAIL_TO, "ADDRESS", 0, "Also send a test mail to this address", 0},
    {"user", KEY_USER, "NAME", 0,
     "As root: check as this user (default: the owner of the data folder)", 0},
    {0},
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

static void take_user(struct argp_state *state, const char *name)
{
    struct arguments *a = state->input;
    const struct passwd *user = getpwnam(name);
    if (user == NULL) {
        argp_error(state, "--user: this machine has no user '%s'", name);
    } else if (geteuid() != 0 && geteuid() != user->pw_uid) {
        argp_error(state, "--user: only root can check as another user");
    }
    a->doctor.user = name;
}

static error_t parse(int key, char *arg, struct argp_state *state)
{
    struct arguments *a = state->input;
    uint64_t ms = 0;
    switch (key) {
    case ARGP_KEY_INIT:
        state->child_inputs[0] = &a->given_path;
        state->child_inputs[1] = &a->doctor.instance;
        return 0;
    case KEY_JSON:
        a->json = true;
        return 0;
    case KEY_TIMEOUT:
        if (!cli_parse_u64(arg, 1, TIMEOUT_MS_MAX, &ms)) {
            argp_error(state, "--timeout: '%s' is not a number of milliseconds", arg);
        }
        a->doctor.timeout_ms = (uint32_t)ms;
        return 0;
    case KEY_MAIL_TO:
        if (!is_mail_address(arg)) {
            argp_error(state, "--mail-to: expected one address, such as ann@example.org");
        }
        a->doctor.mail_to = arg;
        return 0;
    case KEY_USER:
        take_user(state, arg);
        return 0;
    case ARGP_KEY_ARG:
        if (!choose(a, arg)) {
            argp_error(state, "no subject '%s'; there are %s", arg, subject_names().text);
        }
        return 0;
    case ARGP_KEY_NO_ARGS:
        (void)choose(a, NULL);
        return 0;
    default:
        return ARGP_ERR_UNKNOWN;
    }
}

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

int doctor_main(int argc, char **argv)
{
    const struct doctor_text doc = doctor_text(
        "Check this machine's node, running or stopped, and the services that its configuration "
        "names. Each finding names its remedy. Nothing is changed.\v"
        "Subjects: %s. Without one, all are checked.\n\n"
        "Exit status: 0 no problem, 1 failed, 2 wrong usage, 3 problems were found, 4 none was "
        "found, but something could not be checked. Warnings don't count.",
        subject_names().text);
    const struct argp_child children[] = {
        cli_config_children[0], {&cli_instance_argp, 0, NULL, 0}, {0}};
    const struct argp argp = {.options = options,
                              .parser = parse,
                              .children = children,
                              .args_doc = "[SUBJECT...]",
                              .doc = doc.text};
    struct arguments a = {.doctor.timeout_ms = TIMEOUT_MS_DEFAULT};
    struct error err = {0};
    if (argp_parse(&argp, argc, argv, 0, NULL, &a) != 0) {
        return CLI_USAGE;
    }
    if (a.doctor.mail_to != NULL) {
        (void)choose(&a, "mail");
    }
    a.doctor.config_path = config_path(a.given_path);
    a.doctor.config = calloc(1, sizeof(*a.doctor.config));
    if (a.doctor.config == NULL) {
        return cli_fail(CLI_FAILED, "out of memory");
    }
    int rc = cli_instance_load(a.doctor.config_path, &a.doctor.instance, a.doctor.config, &err);
    enum cli_exit rv = rc == 0 ? check_all(&a) : report_unusable_config(&a, &err);
    free(a.doctor.config);
    return rv;
}
