#include "jepsen/hosts/names.h"

#include <errno.h>
#include <fcntl.h>
#include <sched.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/random.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "base/text/strbuf.h"
#include "jepsen/hosts/failure.h"

#define RUNS_MAX  16
#define ARGV_MAX  32
#define LINE_MAX_ 1024
/* $LIB: the dynamic loader replaces it with this machine's library folder. */
#define FAKETIME        "/usr/$LIB/faketime/libfaketime.so.1"
#define MAPS_TRIES      600
#define MAPS_PAUSE_MS   50
#define OUTPUT_MAX      256
#define ENVIRONMENT_MAX 14
#define RELAY_NUMBERS   100
#define ZONES           3
#define HOME_LOST_MS    5000

/* --- Programs --- */

/* In the child: enters the namespace and closes all our descriptors. */
static void enter(const char *netns)
{
    char path[64];
    (void)snprintf(path, sizeof(path), "/run/netns/%s", netns);
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0 || setns(fd, CLONE_NEWNET) != 0) {
        (void)dprintf(2, "%s: %s\n", path, strerror(errno));
        _exit(126);
    }
}

static void send_output(const char *path)
{
    int fd = open(path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0644);
    int nothing = open("/dev/null", O_RDONLY | O_CLOEXEC);
    if (fd < 0 || dup2(nothing, 0) < 0 || dup2(fd, 1) < 0 || dup2(fd, 2) < 0) {
        _exit(126);
    }
}

static int run_into(const char *output, const char *netns, const char *const argv[])
{
    int status = 0;
    pid_t pid = fork();
    if (pid == 0) {
        send_output(output);
        for (unsigned i = 0; argv[i] != NULL; i++) {
            (void)dprintf(1, "%s%s", argv[i], argv[i + 1] != NULL ? " " : "\n");
        }
        if (netns != NULL) {
            enter(netns);
        }
        (void)execvp(argv[0], (char *const *)(uintptr_t)argv);
        (void)dprintf(2, "%s: %s\n", argv[0], strerror(errno));
        _exit(127);
    }
    while (pid > 0 && waitpid(pid, &status, 0) < 0 && errno == EINTR) {}
    return pid < 0 ? 126 : WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
}

static int run(const struct hosts *h, const char *netns, const char *const argv[])
{
    char output[OUTPUT_MAX];
    struct stat before = {0};
    (void)snprintf(output, sizeof(output), "%s/%s", h->work, h->closing ? "cleanup" : "commands");
    (void)stat(output, &before);
    int status = run_into(output, netns, argv);
    if (status != 0 && !h->closing) {
        failure_note(output, before.st_size, status);
    }
    return status;
}

int hosts_run(const struct hosts *h, const char *const argv[])
{
    return run(h, NULL, argv);
}

int host_run(const struct hosts *h, const struct host *host, const char *const argv[])
{
    return run(h, h->network ? host->netns : NULL, argv);
}

static int run_line(const struct hosts *h, const char *netns, const char *format, va_list args)
{
    char line[LINE_MAX_], *rest = line;
    const char *argv[ARGV_MAX + 1];
    unsigned n = 0;
    if (!str_vformat(line, sizeof(line), format, args)) {
        return WEIR_ETOOBIG;
    }
    for (char *word = strsep(&rest, " "); word != NULL && n < ARGV_MAX; word = strsep(&rest, " ")) {
        if (word[0] != '\0') {
            argv[n++] = word;
        }
    }
    argv[n] = NULL;
    return run(h, netns, argv);
}

int hosts_runf(const struct hosts *h, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    int rv = run_line(h, NULL, format, args);
    va_end(args);
    return rv;
}

int host_runf(const struct hosts *h, const struct host *host, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    int rv = run_line(h, h->network ? host->netns : NULL, format, args);
    va_end(args);
    return rv;
}

/* --- Nodes --- */

struct environment {
    char clock[OUTPUT_MAX], preload[3 * OUTPUT_MAX + 16];
    char sync_library[OUTPUT_MAX], sync_delay[OUTPUT_MAX], sync_delayed[OUTPUT_MAX];
    struct names_environment names;
};

static void put_environment(const struct hosts *h, const struct host *host, struct environment *e,
                            const char *ret_env[ENVIRONMENT_MAX])
{
    unsigned n = 0;
    ret_env[n++] = "PATH=/usr/sbin:/usr/bin:/sbin:/bin";
    if (host->environment[0] != '\0') {
        ret_env[n++] = host->environment;
    }
    if (host->relay) {
        ret_env[n] = NULL;
        return;
    }
    names_environment(h, host, &e->names);
    (void)snprintf(e->clock, sizeof(e->clock), "FAKETIME_TIMESTAMP_FILE=%s/clock", host->dir);
    (void)snprintf(e->sync_library, sizeof(e->sync_library), "%s/../libweir_slow_sync.so",
                   h->tools);
    (void)snprintf(e->sync_delay, sizeof(e->sync_delay), "WEIR_SYNC_DELAY=%s/" HOST_SYNC_DELAY,
                   host->dir);
    (void)snprintf(e->sync_delayed, sizeof(e->sync_delayed),
                   "WEIR_SYNC_DELAYED=%s/" HOST_SYNC_DELAYED, host->dir);
    (void)snprintf(e->preload, sizeof(e->preload), "LD_PRELOAD=%s %s %s",
                   h->fake_clock ? FAKETIME : "", h->slow_syncs ? e->sync_library : "",
                   h->lose_names ? e->names.library : "");
    if (h->fake_clock || h->slow_syncs || h->lose_names) {
        ret_env[n++] = e->preload;
    }
    if (h->slow_syncs) {
        ret_env[n++] = e->sync_delay;
        ret_env[n++] = e->sync_delayed;
    }
    if (h->lose_names) {
        ret_env[n++] = e->names.log;
        ret_env[n++] = e->names.disk;
    }
    if (h->fake_clock) {
        ret_env[n++] = e->clock;
        ret_env[n++] = "FAKETIME_CACHE_DURATION=1";
        ret_env[n++] = "FAKETIME_DONT_FAKE_MONOTONIC=1";
        ret_env[n++] = "FAKETIME_DONT_RESET=1";
    }
    ret_env[n] = NULL;
}

int host_start(struct hosts *h, struct host *host, struct error *err)
{
    char output[OUTPUT_MAX], config[OUTPUT_MAX], token[OUTPUT_MAX];
    if (host->pid != 0) {
        return 0;
    }
    (void)snprintf(output, sizeof(output), "%s/output", host->dir);
    const char *command = host->relay ? "relay" : "node";
    (void)snprintf(config, sizeof(config), "%s/%s.conf", host->dir, command);
    (void)snprintf(token, sizeof(token), "--token-file=%s/token", host->dir);
    const char *const argv[] = {
        host->program, command, "--config", config, host->relay ? token : NULL, NULL};
    const char *env[ENVIRONMENT_MAX];
    struct environment environment;
    put_environment(h, host, &environment, env);
    pid_t pid = fork();
    if (pid == 0) {
        send_output(output);
        if (h->network) {
            enter(host->netns);
        }
        if (host->relay) {
            (void)setpgid(0, 0); /* signals reach all of its processes */
        }
        (void)execve(host->program, (char *const *)(uintptr_t)argv, (char *const *)(uintptr_t)env);
        (void)dprintf(2, "%s: %s\n", host->program, strerror(errno));
        _exit(127);
    }
    if (pid < 0) {
        return error_set(err, WEIR_EIO, "%s: can't start: %s", host->name, strerror(errno));
    }
    if (host->relay) {
        (void)setpgid(pid, pid); /* the child may not have run yet */
    }
    host->pid = pid;
    host->paused = false;
    host->starts++;
    if (host->observe != NULL) {
        host->observe(host, 0);
    }
    return 0;
}

static bool has_mapped(pid_t pid, const char *library)
{
    char path[64], line[LINE_MAX_];
    bool found = false;
    (void)snprintf(path, sizeof(path), "/proc/%d/maps", (int)pid);
    FILE *f = fopen(path, "re");
    while (f != NULL && !found && fgets(line, sizeof(line), f) != NULL) {
        found = strstr(line, library) != NULL;
    }
    if (f != NULL) {
        (void)fclose(f);
    }
    return found;
}

bool host_clock_is_fake(const struct host *host)
{
    for (unsigned i = 0; i < MAPS_TRIES; i++) {
        if (host->pid == 0 || has_mapped(host->pid, "/libfaketime")) {
            return true; /* a stopped node has no clock */
        }
        hosts_pause_ms(MAPS_PAUSE_MS);
    }
    return false;
}

void host_signal(struct host *host, int signal)
{
    if (host->pid == 0) {
        return;
    }
    pid_t target = host->relay ? -host->pid : host->pid;
    (void)kill(target, signal);
    if (signal == SIGSTOP || signal == SIGCONT) {
        host->paused = signal == SIGSTOP;
        return;
    }
    if (host->paused && signal != SIGKILL) {
        (void)kill(target, SIGCONT);
    }
    while (waitpid(host->pid, NULL, 0) < 0 && errno == EINTR) {}
    host->pid = 0;
    host->paused = false;
    if (host->observe != NULL) {
        host->observe(host, signal);
    }
}

bool host_runs(struct host *host)
{
    int status = 0;
    if (host->pid != 0 && waitpid(host->pid, &status, WNOHANG) == host->pid) {
        host->pid = 0;
        host->crashes++;
        host->crash_status = status;
    }
    return host->pid != 0;
}

void hosts_pause_ms(unsigned ms)
{
    const struct timespec t = {.tv_sec = ms / 1000, .tv_nsec = (long)(ms % 1000) * 1000000};
    (void)nanosleep(&t, NULL);
}

/* --- Delay --- */

int host_delay_start(struct hosts *h, struct host *host, unsigned ms, unsigned spread_ms,
                     struct error *err)
{
    char program[256], number[16], spread[16], output[OUTPUT_MAX];
    (void)snprintf(program, sizeof(program), "%s/weir-jepsen-delay", h->tools);
    (void)snprintf(number, sizeof(number), "%u", ms);
    (void)snprintf(spread, sizeof(spread), "%u", spread_ms);
    (void)snprintf(output, sizeof(output), "%s/commands", h->work);
    host_delay_stop(host);
    pid_t pid = fork();
    if (pid == 0) {
        send_output(output);
        enter(host->netns);
        (void)execl(program, program, number, spread, (char *)NULL);
        _exit(127);
    }
    if (pid < 0) {
        return error_set(err, WEIR_EIO, "%s: can't start: %s", program, strerror(errno));
    }
    host->delay_pid = pid;
    return 0;
}

bool host_delay_runs(struct host *host)
{
    if (host->delay_pid != 0 && waitpid(host->delay_pid, NULL, WNOHANG) == host->delay_pid) {
        host->delay_pid = 0;
        return false;
    }
    return true;
}

void host_delay_stop(struct host *host)
{
    if (host->delay_pid != 0) {
        (void)kill(host->delay_pid, SIGKILL);
        (void)waitpid(host->delay_pid, NULL, 0);
        host->delay_pid = 0;
    }
}

/* --- Disks --- */

int host_mount(struct hosts *h, struct host *host, struct error *err)
{
    if (hosts_runf(h, "mount -o loop,noatime %s %s", host->image, host->disk) != 0) {
        return error_set(err, WEIR_EIO, "%s: can't mount %s (see %s/commands)", host->name,
                         host->image, h->work);
    }
    host->mounted = true;
    return 0;
}

void host_unmount(struct hosts *h, struct host *host)
{
    if (host->mounted) {
        (void)hosts_runf(h, "umount -l %s", host->disk);
        host->mounted = false;
    }
}

static int make_disk(struct hosts *h, struct host *host, uint32_t mib, struct error *err)
{
    if (!h->disks) {
        return 0;
    }
    if (hosts_runf(h, "truncate -s %uM %s", mib, host->image) != 0 ||
        hosts_runf(h, "mkfs.ext4 -q -F -E lazy_itable_init=0,lazy_journal_init=0 %s",
                   host->image) != 0) {
        return error_set(err, WEIR_EIO, "%s: can't create %s (see %s/commands)", host->name,
                         host->image, h->work);
    }
    int rv = host_mount(h, host, err);
    return rv == 0 && h->lose_names ? names_prepare(h, host, err) : rv;
}

/* --- Network --- */

static int make_bridge(struct hosts *h, struct error *err)
{
    if (!h->network) {
        return 0;
    }
    if (hosts_runf(h, "ip link add wj%u type bridge", h->run) != 0 ||
        hosts_runf(h, "ip addr add 10.97.%u.254/24 dev wj%u", h->run, h->run) != 0 ||
        hosts_runf(h, "ip link set wj%u up", h->run) != 0) {
        return error_set(err, WEIR_EIO,
                         "can't create the bridge wj%u; run as root (see %s/commands)", h->run,
                         h->work);
    }
    /* Only the hosts' own firewalls should filter frames between hosts. Absent where bridges are
     * not filtered. */
    FILE *f = fopen("/proc/sys/net/bridge/bridge-nf-call-iptables", "we");
    if (f != NULL) {
        (void)fputs("0\n", f);
        (void)fclose(f);
    }
    return 0;
}

static int make_network(struct hosts *h, const struct host *host, struct error *err)
{
    const char *ns = host->netns;
    if (!h->network) {
        return 0;
    }
    if (hosts_runf(h, "ip netns add %s", ns) != 0 ||
        hosts_runf(h, "ip link add %s type veth peer name eth0 netns %s", ns, ns) != 0 ||
        hosts_runf(h, "ip link set %s master wj%u up", ns, h->run) != 0 ||
        hosts_runf(h, "ip -n %s addr add %s/24 dev eth0", ns, host->address) != 0 ||
        /* With segmentation offload, firewalls would see larger packets than a wire carries. */
        hosts_runf(h, "ip -n %s link set eth0 gso_max_segs 1 up", ns) != 0 ||
        hosts_runf(h, "ip -n %s link set lo up", ns) != 0) {
        return error_set(err, WEIR_EIO, "%s: can't create its network (see %s/commands)",
                         host->name, h->work);
    }
    return 0;
}

static void drop_network(struct hosts *h)
{
    for (unsigned i = 0; h->network && hosts_at(h, i) != NULL; i++) {
        (void)hosts_runf(h, "ip netns del %s", hosts_at(h, i)->netns);
        (void)hosts_runf(h, "ip link del %s", hosts_at(h, i)->netns);
    }
    if (h->network) {
        (void)hosts_runf(h, "ip link del wj%u", h->run);
    }
}

/* --- Configuration --- */

bool host_has_log(const struct hosts *h, const struct host *host)
{
    return host->number <= h->n_log || host->number > h->founders;
}

void host_describe(const struct hosts *h, const struct host *host, char *out, size_t size)
{
    const char *at = host->address;
    char rest[64] = "";
    if (!host_has_log(h, host)) {
        (void)snprintf(rest, sizeof(rest), " log=no");
    } else if (h->kafka) {
        (void)snprintf(rest, sizeof(rest), " kafka=%s:%d", at, HOST_PORT_KAFKA);
    }
    (void)snprintf(out, size, "%s id=%u peer=%s:%d broker=%s:%d http=%s:%d rtmp=%s:%d%s",
                   host->name, host->number, at, HOST_PORT_PEER, at, HOST_PORT_LOG, at,
                   HOST_PORT_HTTP, at, HOST_PORT_RTMP, rest);
}

static void put_node(FILE *f, const struct hosts *h, const struct host *host)
{
    char line[OUTPUT_MAX];
    host_describe(h, host, line, sizeof(line));
    (void)fprintf(f, "cluster.node = %s\n", line);
}

static void put_roles(FILE *f, const struct hosts *h, const struct host *host)
{
    if (!h->divided) {
        if (h->roles != NULL) {
            (void)fprintf(f, "node.roles = %s\n", h->roles);
        }
        (void)fputs(h->upgrades ? "" : "homes.divide = no\n", f);
        return;
    }
    (void)fprintf(f, "homes.divide = yes\nnode.zone = z%u\nnode.home = %s\n", host->number % ZONES,
                  host->number == 1 ? "no" : "yes");
    if (h->loses_homes) {
        (void)fprintf(f, "homes.lost_ms = %d\n", HOME_LOST_MS);
    }
    if (!host_has_log(h, host)) {
        (void)fputs("node.roles = ingest transcode edge chat api\n", f);
    }
}

/* The configuration of a node, or, `host` NULL, of commands: these are called client and share n1's
 * view. */
static int write_config(const struct hosts *h, const char *path, const struct host *host,
                        struct error *err)
{
    const char *name = host != NULL ? host->name : "client";
    bool joins = host != NULL && host->number > h->founders;
    FILE *f = fopen(path, "we");
    if (f == NULL) {
        return error_set(err, WEIR_EIO, "%s: %s", path, strerror(errno));
    }
    (void)fprintf(f, "node.name = %s\nnode.data = %s/data\ncluster.secret = %s\n%s",
                  host != NULL ? host->name : h->at[0].name, host != NULL ? host->disk : h->work,
                  h->secret, joins ? "cluster.join = yes\n" : "");
    for (unsigned i = 0; i < h->n_log; i++) {
        put_node(f, h, &h->at[i]);
    }
    if (host != NULL && host->number > h->n_log) {
        put_node(f, h, host);
    }
    put_roles(f, h, host != NULL ? host : &h->at[0]);
    (void)fprintf(f, "%s\n", h->config);
    if (h->n_relays > 0) {
        (void)fputs("relay.children = 1\n", f); /* a chain has the most levels */
    }
    if (h->tls) {
        (void)fprintf(
            f, "tls.ca = %s/certs/ca.pem\ntls.cert = %s/certs/%s.pem\ntls.key = %s/certs/%s.key\n",
            h->work, h->work, name, h->work, name);
    } else {
        (void)fputs("tls.plain = yes\n", f);
    }
    int failed = ferror(f);
    failed |= fclose(f);
    return failed != 0 ? error_set(err, WEIR_EIO, "%s: can't be written", path) : 0;
}

static int make_certs(struct hosts *h, const struct host *host, struct error *err)
{
    if (hosts_runf(h, "%s cluster certs %s/certs --config %s/node.conf", host->program, h->work,
                   host->dir) != 0) {
        return error_set(err, WEIR_EIO, "no certificates (see %s/commands)", h->work);
    }
    return 0;
}

int host_configure(struct hosts *h, struct host *host, struct error *err)
{
    char path[OUTPUT_MAX];
    (void)snprintf(path, sizeof(path), "%s/node.conf", host->dir);
    int rv = write_config(h, path, host, err);
    return rv == 0 && h->tls ? make_certs(h, host, err) : rv;
}

/* The caller has set its number and its name. */
static int make_host(struct hosts *h, struct host *host, const struct hosts_options *o,
                     struct error *err)
{
    unsigned number = host->number;
    (void)snprintf(host->address, sizeof(host->address), "%s.97.%u.%u", h->network ? "10" : "127",
                   h->run, number);
    (void)snprintf(host->netns, sizeof(host->netns), "wj%u-n%u", h->run, number);
    (void)snprintf(host->dir, sizeof(host->dir), "%s/%s", h->work, host->name);
    (void)snprintf(host->program, sizeof(host->program), "%s", o->program);
    (void)snprintf(
        host->environment, sizeof(host->environment), "%s",
        o->environment != NULL && (number == 1 || !o->environment_of_one) ? o->environment : "");
    if (mkdir(host->dir, 0755) != 0) {
        return error_set(err, WEIR_EIO, "%s: %s", host->dir, strerror(errno));
    }
    return make_network(h, host, err);
}

static int make_node(struct hosts *h, unsigned number, const struct hosts_options *o,
                     struct error *err)
{
    struct host *host = &h->at[h->n++];
    *host = (struct host){.number = number, .member = number <= h->founders};
    (void)snprintf(host->name, sizeof(host->name), "n%u", number);
    (void)snprintf(host->disk, sizeof(host->disk), "%s/n%u/disk", h->work, number);
    (void)snprintf(host->image, sizeof(host->image), "%s/n%u/image", h->work, number);
    int rv = make_host(h, host, o, err);
    if (rv == 0 && mkdir(host->disk, 0755) != 0) {
        return error_set(err, WEIR_EIO, "%s: %s", host->disk, strerror(errno));
    }
    return rv == 0 ? make_disk(h, host, o->disk_mib, err) : rv;
}

static int make_relay(struct hosts *h, unsigned number, const struct hosts_options *o,
                      struct error *err)
{
    struct host *host = &h->relays[h->n_relays++];
    *host = (struct host){.number = RELAY_NUMBERS + number, .member = true, .relay = true};
    (void)snprintf(host->name, sizeof(host->name), "r%u", number);
    return make_host(h, host, o, err);
}

/* --- Hosts --- */

unsigned hosts_n_edges(const struct hosts *h)
{
    return h->n_relays > 0 ? h->n_relays : h->founders;
}

const struct host *hosts_edge(const struct hosts *h, unsigned index)
{
    return h->n_relays > 0 ? &h->relays[index % h->n_relays] : &h->at[index % h->founders];
}

struct host *hosts_at(struct hosts *h, unsigned index)
{
    if (index < h->n) {
        return &h->at[index];
    }
    return index - h->n < h->n_relays ? &h->relays[index - h->n] : NULL;
}

/* The first number without a living run. */
static int take_run(struct hosts *h, struct error *err)
{
    for (h->run = 0; h->run < RUNS_MAX; h->run++) {
        char path[64];
        (void)snprintf(path, sizeof(path), "/run/weir-jepsen.%u", h->run);
        h->lock_fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0644);
        if (h->lock_fd >= 0 && flock(h->lock_fd, LOCK_EX | LOCK_NB) == 0) {
            (void)!ftruncate(h->lock_fd, 0);
            (void)dprintf(h->lock_fd, "%s\n", h->work); /* for hosts_sweep */
            return 0;
        }
        if (h->lock_fd >= 0) {
            (void)close(h->lock_fd);
        }
    }
    h->lock_fd = -1;
    return error_set(err, WEIR_EBUSY, "%d runs are active, or /run can't be written", RUNS_MAX);
}

static void make_secret(struct hosts *h)
{
    uint8_t random[16];
    if (getrandom(random, sizeof(random), 0) != sizeof(random)) {
        abort();
    }
    for (size_t i = 0; i < sizeof(random); i++) {
        (void)snprintf(h->secret + 2 * i, 3, "%02x", random[i]);
    }
}

int hosts_open(struct hosts *h, const struct hosts_options *o, struct error *err)
{
    memset(h, 0, sizeof(*h));
    h->lock_fd = -1;
    h->founders = o->founders;
    h->divided = o->founders == HOSTS_DIVIDED;
    h->n_log = h->divided ? HOSTS_DIVIDED_LOG : o->founders;
    h->upgrades = o->upgrades;
    h->loses_homes = o->loses_homes;
    h->roles = o->roles;
    h->kafka = o->kafka;
    h->fake_clock = o->fake_clock;
    h->slow_syncs = o->slow_syncs;
    h->tls = o->tls;
    h->network = o->network;
    h->disks = o->disks;
    h->lose_names = o->lose_names && o->disks;
    /* The folder goes unquoted into command lines, and some of them remove files. */
    if (strpbrk(o->work, " \t\n") != NULL) {
        return error_set(err, WEIR_EINVAL, "'%s' has a space; choose another --store", o->work);
    }
    (void)snprintf(h->work, sizeof(h->work), "%s", o->work);
    (void)snprintf(h->tools, sizeof(h->tools), "%s", o->tools);
    (void)snprintf(h->config, sizeof(h->config), "%s", o->config);
    make_secret(h);
    if (mkdir(h->work, 0755) != 0 && errno != EEXIST) {
        return error_set(err, WEIR_EIO, "%s: %s", h->work, strerror(errno));
    }
    int rv = take_run(h, err);
    rv = rv == 0 ? make_bridge(h, err) : rv;
    for (unsigned i = 1; rv == 0 && i <= o->n; i++) {
        rv = make_node(h, i, o, err);
    }
    for (unsigned i = 1; rv == 0 && i <= o->relays; i++) {
        rv = make_relay(h, i, o, err);
    }
    for (unsigned i = 0; rv == 0 && i < h->n; i++) {
        rv = host_configure(h, &h->at[i], err);
    }
    if (rv == 0) {
        char path[OUTPUT_MAX];
        (void)snprintf(path, sizeof(path), "%s/client.conf", h->work);
        rv = write_config(h, path, NULL, err);
    }
    if (rv != 0) {
        hosts_close(h);
    }
    return rv;
}

void hosts_close(struct hosts *h)
{
    h->closing = true;
    for (unsigned i = 0; i < h->n_relays; i++) {
        host_signal(&h->relays[i], SIGKILL);
    }
    for (unsigned i = 0; i < h->n; i++) {
        struct host *host = &h->at[i];
        host_delay_stop(host);
        if (h->disks) {
            (void)hosts_runf(h, "fsfreeze -u %s", host->disk); /* else its processes never end */
        }
        host->observe = NULL;
        host_signal(host, SIGKILL);
        host_unmount(h, host);
        (void)hosts_runf(h, "rm -rf %s/data", host->disk); /* the disk is a folder */
        (void)unlink(host->image);
        (void)rmdir(host->disk);
    }
    if (h->lock_fd >= 0) {
        drop_network(h);
        (void)!ftruncate(h->lock_fd, 0); /* nothing is left to sweep */
        (void)close(h->lock_fd);
        h->lock_fd = -1;
    }
    h->n = 0;
    h->n_relays = 0;
}

/* Tries a shell command, then undoes it; on failure `why` is the first line of its output. */
static bool can(const char *line, const char *undo, char *why, size_t size)
{
    char said[160] = "", rest[160], full[LINE_MAX_];
    (void)snprintf(full, sizeof(full),
                   "n=wjp%d; d=/tmp/$n; (%s) 2>&1; s=$?; (%s) >/dev/null 2>&1; exit $s",
                   (int)getpid(), line, undo);
    FILE *f = popen(full, "re");
    if (f == NULL) {
        (void)snprintf(why, size, "%s", strerror(errno));
        return false;
    }
    if (fgets(said, sizeof(said), f) != NULL) {
        while (fgets(rest, sizeof(rest), f) != NULL) {}
    }
    int status = pclose(f);
    said[strcspn(said, "\n")] = '\0';
    (void)snprintf(why, size, "%s", status == 0 ? "" : said[0] != '\0' ? said : "it fails");
    return status == 0;
}

void hosts_probe(struct hosts_means *means)
{
    means->network = can("ip netns add $n && ip link add b$n type bridge &&"
                         " ip link add $n type veth peer name eth0 netns $n &&"
                         " ip link set $n master b$n &&"
                         " ip netns exec $n iptables -w -A INPUT -s 127.1.1.1 -j DROP",
                         "ip netns del $n; ip link del $n; ip link del b$n", means->network_why,
                         sizeof(means->network_why));
    means->disks = can("mkdir -p $d/m && truncate -s 16M $d/i && mkfs.ext4 -q -F $d/i &&"
                       " mount -o loop $d/i $d/m",
                       "umount $d/m; rm -rf $d", means->disks_why, sizeof(means->disks_why));
}

/* A free lock that names a folder belongs to a dead run. The file stays: another run may have
 * opened it already, and would then share its number with the owner of a new file. */
void hosts_sweep(void)
{
    for (unsigned r = 0; r < RUNS_MAX; r++) {
        struct hosts h = {.work = "/tmp", .run = r};
        char path[64], line[1024];
        (void)snprintf(path, sizeof(path), "/run/weir-jepsen.%u", r);
        int fd = open(path, O_RDWR | O_CLOEXEC);
        if (fd < 0 || flock(fd, LOCK_EX | LOCK_NB) != 0 || lseek(fd, 0, SEEK_END) == 0) {
            if (fd >= 0) {
                (void)close(fd);
            }
            continue;
        }
        (void)snprintf(
            line, sizeof(line),
            "for m in $(findmnt -rno TARGET | grep \"^$(head -1 %s)/n[0-9]*/disk\"); do fsfreeze "
            "-u $m; done;"
            " for ns in $(ip netns list | grep -o '^wj%u-n[0-9]*'); do"
            " ip netns pids $ns | xargs -r kill -9; ip netns del $ns; ip link del $ns; done;"
            " for m in $(findmnt -rno TARGET | grep \"^$(head -1 %s)/n[0-9]*/disk\"); do umount -l "
            "$m; rm -f ${m%%disk}image; done;"
            " ip link del wj%u",
            path, r, path, r);
        (void)run(&h, NULL, (const char *const[]){"sh", "-c", line, NULL});
        (void)!ftruncate(fd, 0);
        (void)close(fd);
    }
}
