#include "media/sandbox.h"

#include <errno.h>
#include <fcntl.h>
#include <sched.h>
#include <seccomp.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "base/system/device_broker.h"

#define OPEN_FILES_MAX  16
#define BACKGROUND_NICE 5
#define IOCTL_TYPE_MASK 0xff00U

#if defined(__SANITIZE_ADDRESS__)
#define UNDER_ASAN 1
#elif defined(__has_feature)
#if __has_feature(address_sanitizer)
#define UNDER_ASAN 1
#endif
#endif
#ifndef UNDER_ASAN
#define UNDER_ASAN 0
#endif

/* Debian 12's headers have Landlock ABI 1 only; the kernel derives the version from the size
 * (landlock(7)). */
struct landlock_rules {
    uint64_t fs, net, scoped;
};
#define LANDLOCK_CREATE_VERSION 1u
#define LANDLOCK_FS_ALL         0xffffu /* ABI 5 */
#define LANDLOCK_NET_ALL        3u
#define LANDLOCK_SCOPED_ALL     3u

static int limit(int resource, rlim_t value, struct error *err)
{
    struct rlimit l = {value, value};
    return setrlimit((__rlimit_resource_t)resource, &l) < 0 ? error_errno(err, "setrlimit") : 0;
}

unsigned sandbox_connections_max(unsigned wanted)
{
    struct rlimit l;
    if (getrlimit(RLIMIT_NOFILE, &l) != 0 || l.rlim_max <= OPEN_FILES_MAX) {
        return 0;
    }
    return l.rlim_max - OPEN_FILES_MAX < wanted ? (unsigned)(l.rlim_max - OPEN_FILES_MAX) : wanted;
}

static int set_limits(const struct sandbox_options *o, struct error *err)
{
    int rc = limit(RLIMIT_CORE, 0, err);
    if (rc == 0 && !o->driver) { /* it also limits files in memory */
        rc = limit(RLIMIT_FSIZE, 0, err);
    }
    if (rc == 0 && !o->driver) {
        rc = limit(RLIMIT_NOFILE, OPEN_FILES_MAX + o->connections, err);
    }
    if (rc == 0 && !o->driver && !UNDER_ASAN) { /* its shadow is 20 TiB of address space */
        rc = limit(RLIMIT_AS, o->memory_bytes, err);
    }
    return rc;
}

/* Enters a ruleset without rules: it denies every handled right. Rights unknown to this kernel are
 * omitted. */
static int enter_landlock(struct error *err)
{
    long abi = syscall(SYS_landlock_create_ruleset, NULL, 0, LANDLOCK_CREATE_VERSION);
    if (abi < 1) {
        return 0; /* this kernel has none: seccomp protects alone */
    }
    static const uint16_t fs_bits[] = {13, 14, 15, 15, 16};
    unsigned bits = abi >= 5 ? 16 : fs_bits[abi - 1];
    struct landlock_rules rules = {.fs = LANDLOCK_FS_ALL >> (16 - bits),
                                   .net = abi >= 4 ? LANDLOCK_NET_ALL : 0,
                                   .scoped = abi >= 6 ? LANDLOCK_SCOPED_ALL : 0};
    size_t size = abi >= 6   ? sizeof(rules)
                  : abi >= 4 ? offsetof(struct landlock_rules, scoped)
                             : offsetof(struct landlock_rules, net);
    int fd = (int)syscall(SYS_landlock_create_ruleset, &rules, size, 0);
    if (fd < 0 || syscall(SYS_landlock_restrict_self, fd, 0) < 0) {
        int rc = error_errno(err, "landlock");
        if (fd >= 0) {
            close(fd);
        }
        return rc;
    }
    close(fd);
    return 0;
}

static const int allowed[] = {
    SCMP_SYS(read),
    SCMP_SYS(write),
    SCMP_SYS(readv),
    SCMP_SYS(writev),
    SCMP_SYS(mmap),
    SCMP_SYS(munmap),
    SCMP_SYS(mprotect),
    SCMP_SYS(mremap),
    SCMP_SYS(madvise),
    SCMP_SYS(brk),
    SCMP_SYS(futex),
    SCMP_SYS(set_robust_list),
    SCMP_SYS(rseq),
    SCMP_SYS(exit),
    SCMP_SYS(exit_group),
    SCMP_SYS(sched_yield),
    SCMP_SYS(poll),
    SCMP_SYS(ppoll),
    SCMP_SYS(clock_gettime),
    SCMP_SYS(gettimeofday),
    SCMP_SYS(clock_nanosleep),
    SCMP_SYS(nanosleep),
    SCMP_SYS(getpid),
    SCMP_SYS(gettid),
    SCMP_SYS(rt_sigprocmask),
    SCMP_SYS(rt_sigreturn),
    SCMP_SYS(sched_getaffinity),
    SCMP_SYS(getrandom),
    SCMP_SYS(sysinfo),
    SCMP_SYS(restart_syscall),
    SCMP_SYS(fstat),
    SCMP_SYS(lseek),
    SCMP_SYS(close),
    SCMP_SYS(rt_sigaction),
    SCMP_SYS(getrusage),
#if UNDER_ASAN
    SCMP_SYS(sigaltstack),
    SCMP_SYS(prctl),
    SCMP_SYS(getrlimit),
    SCMP_SYS(prlimit64),
    SCMP_SYS(tgkill),
#endif
};

/* Libraries probe for files and newer calls, and continue without them. ARM64 has only the calls
 * that take a folder: there, readlink() is readlinkat. libseccomp omits calls that don't exist. */
static const struct {
    int call;
    uint16_t error;
} refused[] = {
    {SCMP_SYS(open), EACCES},
    {SCMP_SYS(openat), EACCES},
    {SCMP_SYS(newfstatat), EACCES},
    {SCMP_SYS(stat), EACCES},
    {SCMP_SYS(access), EACCES},
    {SCMP_SYS(readlink), EACCES},
    {SCMP_SYS(faccessat), EACCES},
    {SCMP_SYS(readlinkat), EACCES},
    {SCMP_SYS(sched_setscheduler), EPERM},
#if !UNDER_ASAN
    {SCMP_SYS(prctl), EPERM},
#endif
};

/* What the drivers of Mesa, Intel and NVIDIA need once they are loaded. libdrm and NVIDIA check a
 * device with stat before they use it. */
static const int allowed_for_drivers[] = {
    SCMP_SYS(stat),
    SCMP_SYS(newfstatat),
    SCMP_SYS(fstatfs),
    SCMP_SYS(access),
    SCMP_SYS(faccessat),
    SCMP_SYS(dup),
    SCMP_SYS(dup2),
    SCMP_SYS(dup3),
    SCMP_SYS(pipe),
    SCMP_SYS(pipe2),
    SCMP_SYS(eventfd2),
    SCMP_SYS(memfd_create),
    SCMP_SYS(ftruncate),
    SCMP_SYS(fallocate),
    SCMP_SYS(select),
    SCMP_SYS(pselect6),
    SCMP_SYS(epoll_create1),
    SCMP_SYS(epoll_ctl),
    SCMP_SYS(epoll_wait),
    SCMP_SYS(epoll_pwait),
    SCMP_SYS(getuid),
    SCMP_SYS(geteuid),
    SCMP_SYS(getgid),
    SCMP_SYS(getegid),
    SCMP_SYS(uname),
    SCMP_SYS(getcpu),
    SCMP_SYS(clock_getres),
    SCMP_SYS(get_mempolicy),
    SCMP_SYS(sched_get_priority_min),
    SCMP_SYS(sched_get_priority_max),
    SCMP_SYS(sched_getparam),
    SCMP_SYS(sched_getscheduler),
    SCMP_SYS(alarm), /* for the deadline of the probe */
    SCMP_SYS(setitimer),
};

/* Other commands of fcntl, and the ioctls of terminals and sockets, can signal other processes. */
static int add_descriptor_rules(scmp_filter_ctx filter)
{
    static const unsigned commands[] = {F_DUPFD, F_DUPFD_CLOEXEC, F_GETFD,     F_SETFD,
                                        F_GETFL, F_SETFL,         F_ADD_SEALS, F_GET_SEALS};
    int rc = 0;
    for (size_t i = 0; rc == 0 && i < sizeof(commands) / sizeof(commands[0]); i++) {
        rc = seccomp_rule_add(filter, SCMP_ACT_ALLOW, SCMP_SYS(fcntl), 1,
                              SCMP_A1(SCMP_CMP_EQ, commands[i]));
    }
    for (unsigned type = 0; rc == 0 && type <= _IOC_TYPEMASK; type++) {
        if (type != _IOC_TYPE(TIOCSTI) && type != _IOC_TYPE(SIOCGIFNAME)) {
            rc = seccomp_rule_add(
                filter, SCMP_ACT_ALLOW, SCMP_SYS(ioctl), 1,
                SCMP_A1(SCMP_CMP_MASKED_EQ, IOCTL_TYPE_MASK, type << _IOC_TYPESHIFT));
        }
    }
    return rc;
}

static int allow_all(scmp_filter_ctx filter, const int *calls, size_t n)
{
    int rc = 0;
    for (size_t i = 0; rc == 0 && i < n; i++) {
        rc = seccomp_rule_add(filter, SCMP_ACT_ALLOW, calls[i], 0);
    }
    return rc;
}

static int add_driver_rules(scmp_filter_ctx filter)
{
    static const int brokered[] = {SCMP_SYS(open), SCMP_SYS(openat)};
    int rc = seccomp_attr_set(filter, SCMP_FLTATR_CTL_TSYNC, 1);
    if (rc == 0) {
        rc = allow_all(filter, allowed_for_drivers, sizeof(allowed_for_drivers) / sizeof(int));
    }
    if (rc == 0 && device_broker_attach()) { /* its filter is stricter, and so it decides */
        rc = allow_all(filter, brokered, sizeof(brokered) / sizeof(int));
    }
    return rc == 0 ? add_descriptor_rules(filter) : rc;
}

/* With a driver, every call without a rule gets ENOSYS. */
static int add_software_rules(scmp_filter_ctx filter)
{
    int rc = seccomp_rule_add(filter, SCMP_ACT_ERRNO(ENOTTY), SCMP_SYS(ioctl), 0);
    return rc == 0 ? seccomp_rule_add(filter, SCMP_ACT_ERRNO(ENOSYS), SCMP_SYS(clone3), 0) : rc;
}

/* The first rule for a call counts. */
static int add_own_rules(scmp_filter_ctx filter, const struct sandbox_options *o)
{
    int rc = seccomp_rule_add(filter, SCMP_ACT_ALLOW, SCMP_SYS(setpriority), 3,
                              SCMP_A0(SCMP_CMP_EQ, PRIO_PROCESS), SCMP_A1(SCMP_CMP_EQ, 0),
                              SCMP_A2(SCMP_CMP_EQ, BACKGROUND_NICE));
    if (rc == 0) {
        rc = allow_all(filter, o->allowed, o->n_allowed);
    }
    for (size_t i = 0; rc == 0 && i < o->n_refused; i++) {
        rc = seccomp_rule_add(filter, SCMP_ACT_ERRNO(EPERM), o->refused[i], 0);
    }
    return rc;
}

static int add_rules(scmp_filter_ctx filter, const struct sandbox_options *o)
{
    int rc = add_own_rules(filter, o);
    if (rc == 0) {
        rc = o->driver ? add_driver_rules(filter) : add_software_rules(filter);
    }
    if (rc == 0) {
        rc = allow_all(filter, allowed, sizeof(allowed) / sizeof(allowed[0]));
    }
    for (size_t i = 0; rc == 0 && i < sizeof(refused) / sizeof(refused[0]); i++) {
        rc = seccomp_rule_add(filter, SCMP_ACT_ERRNO(refused[i].error), refused[i].call, 0);
    }
    /* Threads, not processes. When clone3 is refused, glibc uses clone, whose flags a filter can
     * check. */
    if (rc == 0) {
        rc = seccomp_rule_add(filter, SCMP_ACT_ALLOW, SCMP_SYS(clone), 1,
                              SCMP_A0(SCMP_CMP_MASKED_EQ, CLONE_THREAD, CLONE_THREAD));
    }
    return rc;
}

static int enter_seccomp(const struct sandbox_options *o, struct error *err)
{
    scmp_filter_ctx filter =
        seccomp_init(o->driver ? SCMP_ACT_ERRNO(ENOSYS) : SCMP_ACT_KILL_PROCESS);
    if (filter == NULL) {
        return error_set(err, WEIR_ENOMEM, "seccomp");
    }
    int rc = add_rules(filter, o);
    if (rc == 0) {
        rc = seccomp_load(filter);
    }
    seccomp_release(filter);
    return rc < 0 ? error_set(err, error_from_errno(-rc), "seccomp: %s", error_name(rc)) : 0;
}

int sandbox_enter(int keep_fd, unsigned long memory_bytes, struct error *err)
{
    const struct sandbox_options options = {.keep_fd = keep_fd, .memory_bytes = memory_bytes};
    return sandbox_enter_with(&options, err);
}

void sandbox_yield(void)
{
    (void)setpriority(PRIO_PROCESS, 0, BACKGROUND_NICE); /* on Linux: of this thread */
}

int sandbox_enter_with(const struct sandbox_options *o, struct error *err)
{
    if (!o->driver && close_range((unsigned)o->keep_fd + 1, ~0u, 0) < 0) {
        return error_errno(err, "close_range");
    }
    int rc = set_limits(o, err);
    if (rc < 0) {
        return rc;
    }
    if (prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) < 0 || prctl(PR_SET_DUMPABLE, 0, 0, 0, 0) < 0) {
        return error_errno(err, "prctl");
    }
    rc = enter_landlock(err);
    return rc < 0 ? rc : enter_seccomp(o, err);
}

bool sandbox_move(int fd, uint8_t *data, size_t n, bool out)
{
    while (n > 0) {
        ssize_t done = out ? write(fd, data, n) : read(fd, data, n);
        if (done <= 0) {
            return false;
        }
        data += done;
        n -= (size_t)done;
    }
    return true;
}
