#include "jepsen/control/diagnosis.h"

#include <inttypes.h>
#include <string.h>

#include "jepsen/hosts/failure.h"

#define PATH_SIZE   640
#define TAIL_SIZE   65536
#define LOG_LINES   25
#define WHOLE_LINES 400

/* Prints nothing for a file that is missing or empty. */
static void print_tail(const char *dir, const char *name, unsigned lines, FILE *out)
{
    char path[PATH_SIZE];
    char text[TAIL_SIZE];
    (void)snprintf(path, sizeof(path), "%s/%s", dir, name);
    FILE *f = fopen(path, "re");
    if (f == NULL) {
        return;
    }
    (void)fseek(f, -TAIL_SIZE, SEEK_END); /* a shorter file is read from its start */
    size_t end = fread(text, 1, sizeof(text), f);
    (void)fclose(f);
    if (end == 0) {
        return;
    }
    end -= text[end - 1] == '\n';
    size_t start = end;
    for (; start > 0; start--) {
        lines -= text[start - 1] == '\n';
        if (lines == 0) {
            break;
        }
    }
    (void)fprintf(out, "--- %s\n%.*s\n", path, (int)(end - start), text + start);
}

static void print_logs(const char *dir, char prefix, unsigned n, FILE *out)
{
    for (unsigned i = 1; i <= n; i++) {
        char name[32];
        (void)snprintf(name, sizeof(name), "%c%u/output", prefix, i);
        print_tail(dir, name, LOG_LINES, out);
    }
}

void diagnosis_print(const char *dir, FILE *out)
{
    print_tail(dir, "run.edn", WHOLE_LINES, out);
    print_tail(dir, "verdict.edn", WHOLE_LINES, out);
    print_tail(dir, FAILURE_FILE, WHOLE_LINES, out);
    print_tail(dir, "commands", LOG_LINES, out);
    print_tail(dir, "backup.output", LOG_LINES, out);
    print_tail(dir, "librdkafka.log", LOG_LINES, out);
    print_logs(dir, 'n', HOSTS_MAX, out);
    print_logs(dir, 'r', RELAYS_MAX, out);
    (void)fflush(out);
}

static void print_number(const char *option, uint64_t value, FILE *out)
{
    if (value != 0) {
        (void)fprintf(out, " --%s %" PRIu64, option, value);
    }
}

static void print_common_options(const struct run_options *o, uint64_t seed, FILE *out)
{
    print_number("seed", seed, out);
    print_number("quiet-ms", o->quiet_ms, out);
    print_number("fault-ms", o->fault_ms, out);
    print_number("processes", o->processes, out);
    print_number("pause", o->pause_ms, out);
    (void)fprintf(out, "%s%s%s\n", o->plain ? " --plain" : "", o->network ? "" : " --no-network",
                  o->disks ? "" : " --no-disks");
}

void diagnosis_print_repeat(const struct run_options *o, FILE *out)
{
    (void)fprintf(out, "repeat: ./dev jepsen --workload %s --nemesis %s", o->workload->name,
                  o->nemesis);
    print_number("nodes", o->nodes, out);
    print_number("relays", o->relays, out);
    print_number("time", o->seconds, out);
    if (o->other != NULL) {
        (void)fprintf(out, " --other '%s'", o->other_name != NULL ? o->other_name : o->other);
    }
    if (o->environment != NULL) {
        (void)fprintf(out, " --fault %s", strchr(o->environment, '=') + 1);
    }
    print_common_options(o, o->seed, out);
}

void diagnosis_print_repeat_proof(const struct run_options *o, const char *fault, uint64_t seed,
                                  FILE *out)
{
    (void)fprintf(out, "repeat: ./dev jepsen --faults --fault %s --runs 1", fault);
    print_common_options(o, seed, out);
}
