#include "views/stop/crash_marks.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "base/crc32c.h"
#include "base/grow.h"
#include "base/logging.h"
#include "base/text/strbuf.h"

#define PREFIX      "crash"
#define STACK_BYTES 65536
/* Of CPU time at one record. Far more than any fold needs, because a false alarm would stop the
 * partition on all nodes. */
#define ENDLESS_S 30

struct crash_mark {
    enum view_topic topic;
    uint32_t partition;
    int64_t offset;
    unsigned count;
};

static const int fatal_signals[] = {SIGABRT, SIGBUS, SIGFPE, SIGILL, SIGSEGV, SIGTRAP};
static struct sigaction earlier_actions[NSIG];
static uint32_t build;
static _Thread_local const struct crash_site *volatile current_site;
static _Thread_local volatile sig_atomic_t seconds_at_record;

/* --- Writing. All of it is async-signal-safe. --- */

static void put_word(struct strbuf *name, const char *word)
{
    strbuf_put(name, ".");
    strbuf_put(name, word);
}

static void put_number(struct strbuf *name, uint64_t number)
{
    char digits[24] = "";
    char *first = digits + sizeof(digits) - 1;
    do {
        *--first = (char)('0' + number % 10);
        number /= 10;
    } while (number > 0);
    put_word(name, first);
}

/* False: that mark exists already. */
static bool create_mark(const struct crash_site *site, unsigned count)
{
    char path[PATH_MAX];
    struct strbuf name = strbuf_over(path, sizeof(path));
    strbuf_put(&name, site->marks->dir);
    strbuf_put(&name, "/" PREFIX);
    put_number(&name, build);
    put_word(&name, site->marks->fold);
    put_word(&name, view_topic_names[site->topic]);
    put_number(&name, site->partition);
    put_number(&name, (uint64_t)site->offset);
    put_number(&name, count);
    if (!strbuf_fits(&name)) {
        return true;
    }
    int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    if (fd < 0) {
        return errno != EEXIST;
    }
    (void)close(fd);
    return true;
}

/* The signal then takes its usual course, for core dumps and sanitizers. */
static void on_fatal_signal(int number, siginfo_t *info, void *context)
{
    const struct crash_site *site = current_site;
    bool is_sent = info->si_code <= 0;
    (void)context;
    current_site = NULL;
    if (site != NULL && site->marks->dir != NULL && (!is_sent || info->si_pid == getpid())) {
        unsigned count = 1;
        while (!create_mark(site, count) && count <= CRASHES_MAX) {
            count++;
        }
    }
    (void)sigaction(number, &earlier_actions[number], NULL);
    if (is_sent || number == SIGTRAP) { /* other instructions fault again */
        (void)raise(number);
    }
}

/* The logger takes locks, and a full pipe must not delay the abort. */
static void report_endless_fold(void)
{
    static const char text[] = "weir: a fold does not return; aborting\n";
    struct pollfd output = {.fd = STDERR_FILENO, .events = POLLOUT};
    if (poll(&output, 1, 0) == 1) {
        ssize_t written = write(STDERR_FILENO, text, sizeof(text) - 1);
        (void)written;
    }
}

/* Turns an endless fold into a crash. A fold can't be abandoned halfway: it may hold locks. */
static void on_cpu_second(int number)
{
    static _Thread_local int64_t last_offset;
    const struct crash_site *site = current_site;
    (void)number;
    if (site == NULL || site->is_load || site->marks->dir == NULL) {
        return;
    }
    if (site->offset != last_offset) {
        last_offset = site->offset;
        seconds_at_record = 0;
    }
    if (++seconds_at_record > ENDLESS_S) {
        report_endless_fold();
        abort();
    }
}

/* --- Installing --- */

/* The thread's CPU clock stands still while it waits for a disk or a processor, or is stopped. A
 * leap of that clock, as after the pause of a virtual machine, causes only one signal. */
static void watch_cpu_time(void)
{
    const struct sigaction action = {.sa_handler = on_cpu_second, .sa_flags = SA_RESTART};
    const struct itimerspec each_second = {.it_value.tv_sec = 1, .it_interval.tv_sec = 1};
    struct sigevent event = {.sigev_notify = SIGEV_THREAD_ID, .sigev_signo = SIGVTALRM};
    static timer_t timer;
    event._sigev_un._tid = gettid(); /* glibc 2.36 lacks sigev_notify_thread_id */
    if (sigaction(SIGVTALRM, &action, NULL) != 0 ||
        timer_create(CLOCK_THREAD_CPUTIME_ID, &event, &timer) != 0 ||
        timer_settime(timer, 0, &each_second, NULL) != 0) {
        log_warn("endless_folds_undetected", "error=" LOG_Q, error_name(-errno));
    }
}

void crash_marks_install(const char *version)
{
    static char stack[STACK_BYTES]; /* for a fold that overflows its own */
    static bool is_installed;
    const struct sigaction action = {.sa_sigaction = on_fatal_signal,
                                     .sa_flags = SA_SIGINFO | SA_ONSTACK};
    stack_t present;
    build = crc32c(0, version, strlen(version));
    if (is_installed) {
        return;
    }
    is_installed = true;
    if (sigaltstack(NULL, &present) == 0 && (present.ss_flags & SS_DISABLE) != 0) {
        (void)sigaltstack(&(stack_t){.ss_sp = stack, .ss_size = sizeof(stack)}, NULL);
    }
    for (size_t i = 0; i < sizeof(fatal_signals) / sizeof(fatal_signals[0]); i++) {
        (void)sigaction(fatal_signals[i], &action, &earlier_actions[fatal_signals[i]]);
    }
    watch_cpu_time();
}

const struct crash_site *crash_site_set(const struct crash_site *site)
{
    const struct crash_site *previous = current_site;
    seconds_at_record = 0;
    current_site = site;
    return previous;
}

/* --- Reading --- */

/* These two move behind the field and its dot. */
static bool take_word(const char **at, const char *word)
{
    size_t n = strlen(word);
    if (strncmp(*at, word, n) != 0 || (*at)[n] != '.') {
        return false;
    }
    *at += n + 1;
    return true;
}

/* Negative: there is no number up to `max`. */
static int64_t take_number(const char **at, int64_t max)
{
    size_t n = strspn(*at, "0123456789");
    int64_t number = strtoll(*at, NULL, 10);
    *at += n + ((*at)[n] == '.');
    return n > 0 && number <= max ? number : -1;
}

static bool parse_place(const char *at, struct crash_mark *ret_mark)
{
    enum view_topic topic = VIEW_ACCOUNTS;
    while (topic < VIEW_TOPICS && !take_word(&at, view_topic_names[topic])) {
        topic++;
    }
    int64_t partition = take_number(&at, UINT32_MAX);
    int64_t offset = take_number(&at, INT64_MAX - 1);
    int64_t count = take_number(&at, CRASHES_MAX + 1);
    *ret_mark = (struct crash_mark){topic, (uint32_t)partition, offset, (unsigned)count};
    return topic < VIEW_TOPICS && partition >= 0 && offset >= 0 && count > 0 && *at == '\0';
}

struct listing {
    struct crash_marks *marks;
    struct env *env;
};

static int on_file(void *data, const char *name)
{
    const struct listing *listing = data;
    struct crash_marks *marks = listing->marks;
    struct crash_mark mark;
    char path[PATH_MAX];
    const char *at = name;
    if (!take_word(&at, PREFIX)) {
        return 0;
    }
    if (take_number(&at, UINT32_MAX) != build) {
        if (str_format(path, sizeof(path), "%s/%s", marks->dir, name)) {
            (void)env_unlink(listing->env, path, NULL);
        }
        return 0;
    }
    if (!take_word(&at, marks->fold) || !parse_place(at, &mark)) {
        return 0;
    }
    struct crash_mark *all = grow(marks->all, marks->n, &marks->capacity, sizeof(*all));
    if (all == NULL) {
        return WEIR_ENOMEM;
    }
    marks->all = all;
    all[marks->n++] = mark;
    return 0;
}

int crash_marks_open(struct crash_marks *marks, struct env *env, const char *dir, const char *fold,
                     struct error *err)
{
    struct listing listing = {marks, env};
    *marks = (struct crash_marks){.dir = dir, .fold = fold};
    int rc = env_dir_list(env, dir, on_file, &listing, NULL);
    return rc == 0 ? 0 : error_set(err, rc, "views: %s: %s", dir, error_name(rc));
}

void crash_marks_close(struct crash_marks *marks)
{
    free(marks->all);
    *marks = (struct crash_marks){0};
}

int64_t crash_marks_find(const struct crash_marks *marks, enum view_topic topic, uint32_t partition,
                         int64_t from)
{
    int64_t lowest = -1;
    for (size_t i = 0; i < marks->n; i++) {
        const struct crash_mark *m = &marks->all[i];
        if (m->topic == topic && m->partition == partition && m->count >= CRASHES_MAX &&
            m->offset >= from && (lowest < 0 || m->offset < lowest)) {
            lowest = m->offset;
        }
    }
    return lowest;
}

unsigned crash_marks_count(const struct crash_site *site)
{
    unsigned count = 0;
    for (size_t i = 0; i < site->marks->n; i++) {
        const struct crash_mark *m = &site->marks->all[i];
        count +=
            m->topic == site->topic && m->partition == site->partition && m->offset == site->offset;
    }
    return count;
}

int crash_marks_refuse(const struct crash_marks *marks, struct error *err)
{
    return error_set(err, WEIR_EUNAVAILABLE,
                     "the node has crashed or hung here twice; install a corrected version, or "
                     "delete %s/" PREFIX ".* and restart",
                     marks->dir);
}
