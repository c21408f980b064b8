/* The disk of the data folder: its kind, its space and its speed. */
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <linux/magic.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <unistd.h>

#include "nodes/doctor/doctor.h"
#include "nodes/program/data_dir.h"

#define MIB          (1u << 20)
#define BLOCK_BYTES  4096
#define SYNCS_MAX    50
#define WRITTEN_MIB  16
#define MEASURE_NS   1000000000u /* each measurement stops after the write that passes this */
#define SLOW_SYNC_MS 25.0
#define SLOW_MIB_S   20.0
#define INODES_MIN   10000

#define FASTER_DISK "Put node.data on a local SSD. If other programs use this disk, check again."

static void check_kind(const struct doctor *d, const char *dir, const struct statfs *fs)
{
    static const struct {
        uint32_t magic;
        const char *what;
    } kinds[] = {
        {TMPFS_MAGIC, "is in memory, and is lost at a restart of the machine"},
        {RAMFS_MAGIC, "is in memory, and is lost at a restart of the machine"},
        {OVERLAYFS_SUPER_MAGIC, "is on an overlay, and is lost with its container"},
        {NFS_SUPER_MAGIC, "is on NFS, where locks and fsync depend on the server"},
    };
    for (size_t i = 0; i < sizeof(kinds) / sizeof(kinds[0]); i++) {
        if ((uint32_t)fs->f_type == kinds[i].magic) {
            doctor_report(d, FINDING_WARNING, "Put node.data on a local disk, or on a volume.",
                          "%s %s", dir, kinds[i].what);
        }
    }
}

/* False: it is too full for a measurement, which would take space from the node. */
static bool check_space(const struct doctor *d, const char *dir, const struct statfs *fs)
{
    static const char remedy[] = "Add disk space, or delete recordings: see `weir broadcast` and "
                                 "media.retain_days. On a full disk, running broadcasts stay live "
                                 "but may not be recorded.";
    uint64_t free_mib = fs->f_bavail * (uint64_t)fs->f_bsize / MIB;
    uint64_t log_mib = d->config->log_free_mib_min;
    uint64_t media_mib = config_media_free_bytes(d->config) / MIB;
    if (fs->f_files > 0 && fs->f_ffree < INODES_MIN) {
        doctor_report(d, fs->f_ffree == 0 ? FINDING_PROBLEM : FINDING_WARNING,
                      "Delete files, or make a file system with more inodes.",
                      "%s has room for only %" PRIu64 " more files", dir, (uint64_t)fs->f_ffree);
    }
    if (free_mib < log_mib || free_mib < media_mib) {
        doctor_report(d, FINDING_PROBLEM, remedy,
                      "%s has %" PRIu64 " MiB free; below %" PRIu64 " MiB the node stores %s", dir,
                      free_mib, free_mib < log_mib ? log_mib : media_mib,
                      free_mib < log_mib ? "nothing" : "no video");
    } else if (free_mib < 2 * media_mib) {
        doctor_report(d, FINDING_WARNING, remedy,
                      "%s has %" PRIu64 " MiB free; below %" PRIu64 " MiB the node stores no video",
                      dir, free_mib, media_mib);
    } else {
        doctor_good(d, "%s has %" PRIu64 " MiB free", dir, free_mib);
    }
    return free_mib >= log_mib + 2 * WRITTEN_MIB;
}

/* --- Speed --- */

/* A file without a name, which disappears with this process. */
static int open_scratch(const char *dir)
{
    int fd = open(dir, O_TMPFILE | O_WRONLY | O_CLOEXEC, 0600);
    if (fd >= 0 || errno != EOPNOTSUPP) {
        return fd;
    }
    struct doctor_text path = doctor_text("%s/.weir-doctor-XXXXXX", dir);
    fd = mkostemp(path.text, O_CLOEXEC);
    if (fd >= 0) {
        (void)unlink(path.text);
    }
    return fd;
}

struct timing {
    double ms[SYNCS_MAX]; /* sorted */
    double total_ms;
    unsigned n;
};

static int compare_ms(const void *a, const void *b)
{
    double x = *(const double *)a, y = *(const double *)b;
    return (x > y) - (x < y);
}

/* Appends and syncs `size` bytes, up to `n` times. False: see errno. */
static bool measure(struct env *env, int fd, size_t size, unsigned n, struct timing *ret)
{
    static uint8_t data[MIB];
    *ret = (struct timing){0};
    while (ret->n < n && ret->total_ms * 1e6 < MEASURE_NS) {
        env_random(env, data, size); /* some file systems compress, or share equal blocks */
        uint64_t start_ns = env_now_ns(env);
        errno = ENOSPC; /* the cause of a short write */
        if (write(fd, data, size) != (ssize_t)size || fdatasync(fd) != 0) {
            return false;
        }
        ret->ms[ret->n] = (double)(env_now_ns(env) - start_ns) / 1e6;
        ret->total_ms += ret->ms[ret->n++];
    }
    qsort(ret->ms, ret->n, sizeof(ret->ms[0]), compare_ms);
    return true;
}

static void report_speed(const struct doctor *d, const struct timing *syncs,
                         const struct timing *writes)
{
    double median_ms = syncs->ms[syncs->n / 2], longest_ms = syncs->ms[syncs->n - 1];
    double mib_s = writes->n * 1000 / writes->total_ms;
    const struct doctor_text figures =
        doctor_text("an fsync takes %.1f ms (at most %.1f ms), and the disk writes %.0f MiB/s",
                    median_ms, longest_ms, mib_s);
    if (median_ms >= d->config->media_part_ms) {
        doctor_report(d, FINDING_PROBLEM, FASTER_DISK,
                      "too slow for live video to be recorded promptly: %s", figures.text);
    } else if (median_ms > SLOW_SYNC_MS || longest_ms >= d->config->media_part_ms ||
               mib_s < SLOW_MIB_S) {
        doctor_report(d, FINDING_WARNING, FASTER_DISK, "slow: %s", figures.text);
    } else {
        doctor_good(d, "%s", figures.text);
    }
}

static void check_speed(const struct doctor *d, const char *dir)
{
    struct timing syncs, writes;
    int fd = open_scratch(dir);
    if (fd < 0 && errno == EACCES) {
        doctor_report(d, FINDING_UNKNOWN, "Create node.data, and give it to the node's user.",
                      "the speed was not measured: the user %s can't write in %s",
                      doctor_user_name().text, dir);
    } else if (fd < 0 || !measure(blocking_env(), fd, BLOCK_BYTES, SYNCS_MAX, &syncs) ||
               !measure(blocking_env(), fd, MIB, WRITTEN_MIB, &writes)) {
        doctor_report(d, FINDING_PROBLEM,
                      "Check that the disk is mounted for writing, and see `dmesg`.",
                      "can't write in %s: %m", dir);
    } else {
        report_speed(d, &syncs, &writes);
    }
}

static void check_disk(const struct doctor *d, const char *dir)
{
    struct statfs fs;
    if (statfs(dir, &fs) != 0) {
        doctor_report(d, FINDING_UNKNOWN, "Check node.data, and that the node's user can open it.",
                      "%s: %m", dir);
        return;
    }
    check_kind(d, dir, &fs);
    if (check_space(d, dir, &fs)) {
        check_speed(d, dir);
    } else {
        doctor_report(d, FINDING_UNKNOWN, "Check again when it has more space.",
                      "the speed was not measured, because the disk is full");
    }
}

/* Also true for a link that leads nowhere. */
static bool is_on_other_disk(const char *path, const char *dir)
{
    struct stat own;
    struct stat above;
    if (lstat(path, &own) != 0 || stat(dir, &above) != 0) {
        return false;
    }
    return stat(path, &own) != 0 || own.st_dev != above.st_dev;
}

void doctor_check_disk(struct doctor *d)
{
    char dir[CONFIG_PATH_MAX];
    char store[CONFIG_PATH_MAX + 8];
    data_dir_nearest(d->config, dir);
    check_disk(d, dir);
    (void)snprintf(store, sizeof(store), "%s/store", d->config->data_dir);
    if (is_on_other_disk(store, dir)) {
        check_disk(d, store);
    }
}
