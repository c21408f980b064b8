/* Lets a real worker encode a frame, with the user, groups and variables of the node. */
#include <fcntl.h>
#include <grp.h>
#include <poll.h>
#include <pwd.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/text/strbuf.h"
#include "media/worker/worker.h"
#include "media/worker_wire.h"
#include "nodes/commands/setup/service.h"
#include "nodes/commands/setup/unit.h"
#include "nodes/doctor/doctor.h"
#include "nodes/runtime/children/child.h"
#include "nodes/transcode/hardware.h"

#define GROUPS_MAX    256
#define PIPE_BYTES    (1 << 20)
#define PRINTED_BYTES 300
#define OR_X264       " Until then, x264 encodes. To keep it so, set media.encoder = libx264."

/* --- The node's circumstances --- */

/* Valid until the next call. */
static char *property_of(const struct unit *unit, const char *name)
{
    static char line[16384];
    if (!service_show(unit->name, name, line, sizeof(line))) {
        line[0] = '\0';
    }
    char *value = strstr(line, doctor_text("%s=", name).text);
    if (value == NULL) {
        return line + strlen(line);
    }
    value[strcspn(value, "\n")] = '\0';
    return value + strlen(name) + 1;
}

/* An earlier value stays. */
static void adopt_variable(char *assignment)
{
    const char *name = strsep(&assignment, "=");
    for (size_t i = 0; assignment != NULL && hardware_variables[i] != NULL; i++) {
        if (strcmp(name, hardware_variables[i]) == 0) {
            (void)setenv(name, assignment, 0);
        }
    }
}

static void adopt_variables_of_unit(const struct unit *unit)
{
    char *words = property_of(unit, "Environment");
    for (size_t i = 0; hardware_variables[i] != NULL; i++) {
        (void)unsetenv(hardware_variables[i]);
    }
    while (words != NULL) {
        const bool is_quoted = words[0] == '"';
        words += is_quoted;
        adopt_variable(strsep(&words, is_quoted ? "\"" : " "));
    }
}

/* The real user, which a program with the set-user-ID bit keeps. */
static bool is_of_this_user(pid_t pid)
{
    const char *status = doctor_read(doctor_text("/proc/%d/status", pid).text);
    return strstr(status, doctor_text("\nUid:\t%u\t", geteuid()).text) != NULL;
}

/* LD_LIBRARY_PATH chooses the worker's code, so no other user's process may supply it. Closes
 * `environment`, which may be NULL. */
static void adopt_variables_of_node(pid_t pid, FILE *environment)
{
    char *assignment = NULL;
    size_t size = 0;
    if (environment == NULL) {
        return;
    }
    const bool is_trusted = is_of_this_user(pid);
    while (is_trusted && getdelim(&assignment, &size, '\0', environment) > 0) {
        adopt_variable(assignment);
    }
    free(assignment);
    (void)fclose(environment);
}

/* Unlike doctor_become_user, it adds the groups that only the unit grants. */
static void become_user_of_unit(const struct doctor *d, const struct unit *unit)
{
    const struct passwd *user = getpwnam(d->user != NULL ? d->user : property_of(unit, "User"));
    gid_t groups[GROUPS_MAX];
    int n = GROUPS_MAX;
    if (geteuid() != 0 || user == NULL ||
        getgrouplist(user->pw_name, user->pw_gid, groups, &n) < 0) {
        return;
    }
    for (char *names = property_of(unit, "SupplementaryGroups"); names != NULL && n < GROUPS_MAX;) {
        const char *name = strsep(&names, " ");
        const struct group *group = getgrnam(name);
        gid_t id = group != NULL ? group->gr_gid : (gid_t)strtoul(name, NULL, 10);
        if (id != 0) {
            groups[n++] = id;
        }
    }
    if (setgroups((size_t)n, groups) != 0 || setgid(user->pw_gid) != 0 ||
        setuid(user->pw_uid) != 0) {
        doctor_report(d, FINDING_UNKNOWN, "Run `weir doctor` as the node's user.",
                      "can't change to the user %s: %m", user->pw_name);
        _exit(CLI_OK);
    }
}

/* --- The trial --- */

struct trial {
    struct child worker;
    struct blocking_wait wait; /* its error is the result */
    struct doctor_text warning, printed;
};

static void on_output(void *data)
{
    struct trial *t = data;
    struct wire_frame f;
    struct wire_text m;
    while (child_next_frame(&t->worker, &f)) {
        if (f.type == WIRE_END) {
            blocking_done(&t->wait);
        } else if (f.type == WIRE_WARNING && wire_get_text(&f, &m) == 0) {
            t->warning = doctor_text("%.*s", (int)m.len, m.text);
        } else if (wire_get_text(&f, &m) == 0) {
            blocking_end(&t->wait, WEIR_EPROTO, doctor_text("%.*s", (int)m.len, m.text).text);
        }
    }
}

static void on_ended(void *data)
{
    struct trial *t = data;
    blocking_end(&t->wait, WEIR_EPROTO,
                 doctor_text("the worker %s", child_explain_end(&t->worker).text).text);
}

/* The last bytes, as one line. A worker that hangs in the kernel never closes the pipe. */
static struct doctor_text read_printed(int fd, int timeout_ms)
{
    char text[2 * PRINTED_BYTES];
    size_t len = 0;
    while (poll(&(struct pollfd){.fd = fd, .events = POLLIN}, 1, timeout_ms) > 0) {
        ssize_t n = read(fd, text + len, PRINTED_BYTES);
        if (n <= 0) {
            break;
        }
        len += (size_t)n;
        if (len > PRINTED_BYTES) {
            memmove(text, text + len - PRINTED_BYTES, PRINTED_BYTES);
            len = PRINTED_BYTES;
        }
    }
    for (size_t i = 0; i < len; i++) {
        if (text[i] < ' ' || text[i] > '~') {
            text[i] = ' ';
        }
    }
    return len > 0 ? doctor_text("; it printed: %.*s", (int)len, text) : (struct doctor_text){""};
}

/* `hardware` NULL: x264. */
static int run_trial(const struct doctor *d, const char *hardware, struct trial *t)
{
    const struct doctor_text argument =
        doctor_text(WORKER_TRIAL "%s", hardware != NULL ? hardware : "");
    const struct child_options options = {
        CHILD_WORKER, argument.text,       .variables = hardware_variables,
        .data = t,    .output = on_output, .ended = on_ended};
    int ends[2];
    if (pipe2(ends, O_CLOEXEC) != 0 || dup2(ends[1], STDERR_FILENO) < 0) {
        doctor_give_up(d, "no pipe");
    }
    (void)fcntl(ends[1], F_SETPIPE_SZ, PIPE_BYTES);
    (void)close(ends[1]);
    int rc = child_start(&t->worker, blocking_env(), &options);
    if (rc != 0) {
        doctor_give_up(d, error_name(rc));
    }
    (void)dup2(STDOUT_FILENO, STDERR_FILENO); /* only the worker keeps the pipe */
    t->worker.is_awaited = true;
    rc = blocking_wait(&t->wait, 2 * (uint64_t)d->timeout_ms);
    child_close(&t->worker);
    t->printed = read_printed(ends[0], (int)(d->timeout_ms / 2));
    return rc;
}

/* --- Findings --- */

/* With `auto`, nobody has asked for the hardware. */
static bool is_automatic(const struct config *config)
{
    return strcmp(config->media_encoder, "auto") == 0 && config->media_encoder_device[0] == '\0';
}

static const char *remedy_for(const char *hardware)
{
    if (hardware == NULL) {
        return "Workers need free memory, FFmpeg with libx264, and a kernel with seccomp.";
    }
    if (strstr(hardware, "h264_nvenc") == hardware) {
        return "Check `nvidia-smi`, libnvidia-encode and media.encoder_device. If /dev/nvidia-uvm "
               "is missing, run `nvidia-modprobe -u -c 0` at boot." OR_X264;
    }
    if (strstr(hardware, "h264_qsv") == hardware) {
        return "The archive and the image have no QSV: set media.encoder = h264_vaapi there. "
               "Elsewhere, install Intel's media driver and QSV runtime, give the node the group "
               "of the device (render or video), and check media.encoder_device." OR_X264;
    }
    return "Install the GPU's VA-API driver, give the node the device's group (render or video), "
           "and check media.encoder_device and LIBVA_DRIVER_NAME." OR_X264;
}

static void check_encoder(const struct doctor *d, const char *hardware)
{
    struct trial t = {0};
    const char *name = hardware != NULL ? hardware : "libx264";
    const struct doctor_text user = doctor_user_name();
    int rc = run_trial(d, hardware, &t);
    if (rc == WEIR_ETIMEOUT) {
        doctor_report(d, FINDING_UNKNOWN, "Raise --timeout. If a driver hangs, see `dmesg`.",
                      "%s has encoded no frame in time%s", name, t.printed.text);
    } else if (rc != 0) {
        const bool is_optional = hardware != NULL && is_automatic(d->config);
        doctor_report(d, is_optional ? FINDING_WARNING : FINDING_PROBLEM, remedy_for(hardware),
                      "%s fails for the user %s: %s%s", name, user.text, t.wait.error.text,
                      t.printed.text);
    } else if (t.warning.text[0] != '\0') {
        doctor_report(d, FINDING_WARNING,
                      "On Intel, load the HuC firmware or install the non-free driver. Or set "
                      "media.encoder = libx264.",
                      "%s works, but %s", name, t.warning.text);
    } else {
        doctor_good(d, "%s has encoded a frame in the sandbox, as the user %s", name, user.text);
    }
}

/* A service does not start if its unit names a group that the machine lacks. */
static struct doctor_text remedy_for_hidden_devices(const struct unit *unit)
{
    static const char *const names[] = {"render", "video"};
    struct doctor_text groups = {""};
    struct strbuf b = strbuf_over(groups.text, sizeof(groups.text));
    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
        if (getgrnam(names[i]) != NULL) {
            strbuf_printf(&b, "%s%s", b.len == 0 ? " and SupplementaryGroups=" : " ", names[i]);
        }
    }
    return doctor_text(
        "Add PrivateDevices=no%s under [Service], with `systemctl edit %s`, and restart it.",
        groups.text, unit->name);
}

void doctor_check_encoders(struct doctor *d)
{
    struct unit unit;
    struct hardware h;
    if ((d->config->roles & CONFIG_ROLE_TRANSCODE) == 0) {
        doctor_report(d, FINDING_UNUSED, "To encode here, add transcode to node.roles.",
                      "this node encodes no live video");
        return;
    }
    const bool has_unit = unit_read_of_node(d->config_path, d->instance.number, &unit);
    const bool hides_devices = has_unit && strcmp(property_of(&unit, "PrivateDevices"), "yes") == 0;
    const pid_t pid = doctor_find_node(d->config).pid;
    /* Only root can open it if the node has a capability. */
    FILE *environment = fopen(doctor_text("/proc/%d/environ", pid).text, "re");
    if (has_unit) {
        adopt_variables_of_unit(&unit);
        become_user_of_unit(d, &unit);
    }
    doctor_become_user(d);
    adopt_variables_of_node(pid, environment);
    hardware_init(&h, blocking_env(), d->config->media_encoder, d->config->media_encoder_device);
    const char *hardware = hardware_now(&h, 0);
    if (hardware == NULL && is_automatic(d->config)) {
        doctor_report(d, FINDING_UNUSED, "To encode with a GPU, install its kernel driver.",
                      "no GPU was found: there is neither /dev/nvidiactl nor a render node in "
                      "/dev/dri");
    }
    if (hardware != NULL && hides_devices) {
        doctor_report(d, is_automatic(d->config) ? FINDING_UNUSED : FINDING_PROBLEM,
                      remedy_for_hidden_devices(&unit).text,
                      "the service %s sees no devices, so it can't use %s", unit.name, hardware);
        hardware = NULL;
    }
    check_encoder(d, hardware);
}
