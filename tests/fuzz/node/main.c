/* Fuzzes a whole site (README.md). A site serves many inputs, and is then replaced by one with the
 * next configuration. */
#include <signal.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "dice.h"
#include "finding.h"
#include "mutate.h"
#include "script.h"
#include "site.h"
#include "world/world.h"

#define SITE_INPUTS        1000
#define DESTRUCTIVE_INPUTS 300 /* the last ones */
/* A release has 10 ms. Sanitizers and coverage make its code about ten times slower. */
#define TURN_MS_MAX 100
#define SLOW_RUNS   3 /* a busy machine can slow down one */

int LLVMFuzzerInitialize(int *argc, char ***argv);
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);
size_t LLVMFuzzerCustomMutator(uint8_t *data, size_t size, size_t max_size, unsigned seed);
const char *__asan_default_options(void);
const char *__ubsan_default_options(void);

static unsigned n_sites, inputs_left;
static uint64_t turn_ms_max; /* 0: no limit */
static bool is_running;      /* an input, or the start or stop of a site */

/* Children have no environment, and their exit status has other meanings. */
const char *__asan_default_options(void)
{
    return "abort_on_error=1:malloc_context_size=12";
}

const char *__ubsan_default_options(void)
{
    return "abort_on_error=1:print_stacktrace=1";
}

static void start_next_site(void)
{
    const char *name = getenv("WEIR_FUZZ_SITE");
    is_running = true;
    if (n_sites > 0) {
        site_stop();
    }
    site_start(name != NULL ? site_kind_named(name) : n_sites % SITE_KINDS);
    n_sites++;
    is_running = false;
}

static void stop_last_site(void)
{
    if (!is_running) {
        site_stop();
    }
}

/* A site keeps memory between inputs, so leaks are searched when it stops. With so much
 * code, the entropic schedule would take almost half of the time. */
static void add_options(int *argc, char ***argv)
{
    static char options[][40] = {"-detect_leaks=0", "-entropic=0", "-max_len=16384",
                                 "-timeout=120"};
    static char no_timeout[] = "-timeout=0";
    static char **all;
    all = calloc((size_t)*argc + COUNT(options) + 1, sizeof(*all));
    if (all == NULL) {
        finding("out of memory");
    }
    *argv = memcpy(all, *argv, (size_t)*argc * sizeof(*all));
    /* A site's history is longer than any input, and libFuzzer would cut it. */
    struct stat last;
    if (*argc > 1 && stat(all[*argc - 1], &last) == 0 && S_ISREG(last.st_mode)) {
        all[(*argc)++] = options[0];
        all[(*argc)++] = no_timeout;
        return;
    }
    for (size_t i = 0; i < COUNT(options); i++) {
        all[(*argc)++] = options[i];
    }
}

int LLVMFuzzerInitialize(int *argc, char ***argv)
{
    child_take_over(*argc, *argv);
    if (LLVMFuzzerMutate != NULL) {
        add_options(argc, argv);
        turn_ms_max = TURN_MS_MAX;
    }
    const char *limit = getenv("WEIR_FUZZ_TURN_MS");
    turn_ms_max = limit != NULL ? strtoull(limit, NULL, 10) : turn_ms_max;
    if (sodium_init() < 0) {
        finding("libsodium does not start");
    }
    host_forbid_network();
    mutate_init();
    start_next_site();
    return atexit(stop_last_site);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    json_t *steps = script_parse(data, size);
    unsigned slow_runs = 0;
    is_running = true;
    do {
        if (slow_runs++ == SLOW_RUNS) {
            finding("the input exceeds the budget of work");
        }
        history_add(data, size);
    } while (!script_run(steps, turn_ms_max));
    json_decref(steps);
    is_running = false;
    return 0;
}

/* Sites are replaced here, so that no input is credited with their coverage or their time. */
size_t LLVMFuzzerCustomMutator(uint8_t *data, size_t size, size_t max_size, unsigned seed)
{
    if (inputs_left-- == 0) {
        start_next_site();
        inputs_left = SITE_INPUTS;
    }
    json_t *steps = script_parse(data, size);
    dice_seed(seed);
    mutate_script(steps, inputs_left < DESTRUCTIVE_INPUTS);
    size_t n = 0;
    for (size_t i = 0; i < json_array_size(steps); i++) {
        size_t len =
            json_dumpb(json_array_get(steps, i), (char *)data + n, max_size - n, JSON_COMPACT);
        if (len < max_size - n) {
            data[n + len] = '\n';
            n += len + 1;
        }
    }
    json_decref(steps);
    return n;
}
