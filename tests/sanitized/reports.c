/* Part of `weir` in builds with ASan and UBSan. If the file PROGRAM.reports exists, every process
 * copies its sanitizers' output into it. tools/dev/sanitized.sh creates and reads that file.
 *
 * The sanitizers' own option log_path would miss reports. A node's children have no environment,
 * and a sandboxed process can't open or write a file. A shared mapping needs none of that, nor a
 * free descriptor, and it survives a change of the user. */
#include <fcntl.h>
#include <limits.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#define SUFFIX    ".reports"
#define FILE_SIZE (1u << 20)

struct reports {
    _Atomic uint64_t n_processes;
    _Atomic uint64_t len; /* can exceed the room of `text` */
    char text[FILE_SIZE - 2 * sizeof(uint64_t)];
};

static struct reports *reports;

__attribute__((constructor(101))) static void reports_map(void)
{
    char path[PATH_MAX + sizeof(SUFFIX)];
    ssize_t len = readlink("/proc/self/exe", path, PATH_MAX);
    if (len < 0) {
        return;
    }
    memcpy(path + len, SUFFIX, sizeof(SUFFIX));
    if (access(path, F_OK) != 0) {
        return;
    }
    int fd = open(path, O_RDWR | O_CLOEXEC);
    void *mapping = mmap(NULL, sizeof(*reports), PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
    if (mapping == MAP_FAILED) {
        abort();
    }
    close(fd);
    reports = mapping;
    reports->n_processes++;
    /* A report goes to standard error first. In the sandbox, that is fatal if it is a file. */
    (void)signal(SIGXFSZ, SIG_IGN);
}

/* The sanitizers look for these symbols. */
void reports_append(const char *text) __asm__("__sanitizer_on_print");
const char *reports_asan_options(void) __asm__("__asan_default_options");
const char *reports_ubsan_options(void) __asm__("__ubsan_default_options");

/* Runs inside a report. `volatile` keeps the compiler from calling the intercepted strlen. */
__attribute__((no_sanitize("address", "undefined"))) void reports_append(const char *text)
{
    if (reports == NULL) {
        return;
    }
    const volatile char *from = text;
    size_t len = 0;
    while (from[len] != '\0') {
        len++;
    }
    uint64_t start = atomic_fetch_add(&reports->len, len);
    for (size_t i = 0; i < len && start + i < sizeof(reports->text); i++) {
        reports->text[start + i] = from[i];
    }
}

const char *reports_asan_options(void)
{
    return "handle_abort=1:handle_sigill=1:" /* a failed assertion is a report too */
           "quarantine_size_mb=64:"          /* a test has dozens of processes */
           "verify_asan_link_order=0";       /* tests preload libraries, such as libfaketime */
}

const char *reports_ubsan_options(void)
{
    return "print_stacktrace=1";
}
