/* The checks of `weir doctor`. To add one: a function in the file of its subject, its declaration
 * below, and a row in command.c.
 *
 * Each check runs in a process of its own (run.h), which ends when the function returns. So a check
 * may block and may change its copy of the configuration, and it need not free anything. It leaves
 * no change behind, and contacts only what the configuration names. Its findings quote no secret,
 * and no URL that may have one. They quote an outside service only as a `struct service_text`. */
#ifndef NODES_DOCTOR_DOCTOR_H
#define NODES_DOCTOR_DOCTOR_H

#include <sys/types.h>

#include "clients/blocking/wait.h"
#include "clients/cli/cli.h"
#include "config/instance.h"
#include "nodes/doctor/finding.h"

/* The node's process on this machine. */
struct doctor_node {
    enum { DOCTOR_NODE_UNKNOWN, DOCTOR_NODE_STOPPED, DOCTOR_NODE_RUNNING } state;
    pid_t pid;
};

struct doctor {
    struct config *config;
    const char *config_path;
    struct config_instance instance; /* that `config` describes; number 0: none */
    const char *user;                /* --user; may be NULL */
    const char *mail_to;             /* --mail-to; may be NULL */
    uint32_t timeout_ms;             /* of one answer */
    /* In the process of a check */
    unsigned item; /* of a check that has a count */
    int findings_fd;
};

/* --- report.c --- */

void doctor_good(const struct doctor *d, const char *fmt, ...)
    __attribute__((format(printf, 2, 3)));
void doctor_report(const struct doctor *d, enum finding_status status, const char *remedy,
                   const char *fmt, ...) __attribute__((format(printf, 4, 5)));
struct doctor_text {
    char text[FINDING_TEXT_MAX];
};
struct doctor_text doctor_text(const char *fmt, ...) __attribute__((format(printf, 1, 2)));
/* Appends to a list that is separated by commas. */
void doctor_list_add(struct doctor_text *list, const char *item);
/* Reports that memory, threads or descriptors are lacking, and ends the check. */
_Noreturn void doctor_give_up(const struct doctor *d, const char *reason);

/* --- node.c --- */

/* The text of a small file. "": it can't be read. */
const char *doctor_read(const char *path);
struct doctor_node doctor_find_node(const struct config *config);
/* As root, becomes the node's user: --user, else the owner of the data folder. */
void doctor_become_user(const struct doctor *d);
/* Of this process. */
struct doctor_text doctor_user_name(void);

/* --- units.c --- */

bool doctor_machine_has_relay(void);
/* For such a machine, if it has no node. */
struct finding doctor_relay_finding(void);

/* --- The checks --- */

unsigned doctor_count_nodes(const struct config *config);
unsigned doctor_count_names(const struct config *config);
unsigned doctor_count_proxy_only(const struct config *config);
unsigned doctor_count_whip(const struct config *config);
unsigned doctor_count_sites(const struct config *config);

void doctor_check_config(struct doctor *d);
void doctor_check_unit(struct doctor *d);
void doctor_check_node(struct doctor *d); /* for each node */
void doctor_check_problems(struct doctor *d);
void doctor_check_other_members(struct doctor *d);
void doctor_check_ports(struct doctor *d); /* for each node */
void doctor_check_name(struct doctor *d);  /* for each name */
void doctor_check_whip(struct doctor *d);  /* if the node has its port */
void doctor_check_certificates(struct doctor *d);
void doctor_check_renewal(struct doctor *d);
void doctor_check_site(struct doctor *d);       /* for each site */
void doctor_check_proxy_only(struct doctor *d); /* if the node has a proxy */
void doctor_check_synchronisation(struct doctor *d);
void doctor_check_clock(struct doctor *d); /* for each node */
void doctor_check_disk(struct doctor *d);
void doctor_check_limits(struct doctor *d);
void doctor_check_encoders(struct doctor *d);
void doctor_check_mail(struct doctor *d);
void doctor_check_sso_provider(struct doctor *d);
void doctor_check_sso(struct doctor *d);
void doctor_check_payments(struct doctor *d);
void doctor_check_bucket(struct doctor *d);
void doctor_check_speech(struct doctor *d);
void doctor_check_backup(struct doctor *d);
void doctor_check_backup_unit(struct doctor *d);

#endif
