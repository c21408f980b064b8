#include "clients/cli/tasks.h"

#include <stdio.h>

#include "base/text/strbuf.h"
#include "clients/cli/admin.h"

#define CLI_ARGS   struct admin_call
#define LISTED_MAX 1000

enum word { KIND, CHANNEL };

static const char *or_dash(const char *text)
{
    return text[0] != '\0' ? text : "-";
}

/* Such as "5m". It is one word, because scripts count the columns. */
static struct cli_text age_text(const json_t *row)
{
    static const struct {
        json_int_t seconds;
        char letter;
    } units[] = {{86400, 'd'}, {3600, 'h'}, {60, 'm'}, {1, 's'}};
    const json_int_t seconds = admin_number(row, "age_ms") / 1000;
    size_t i = 0;
    while (units[i].seconds > 1 && seconds < 2 * units[i].seconds) {
        i++;
    }
    struct cli_text age;
    (void)str_print(age.text, sizeof(age.text), "%lld%c", seconds / units[i].seconds,
                    units[i].letter);
    return age;
}

static void print_totals(const json_t *totals)
{
    printf("%-16s %8s %8s %8s\n", "KIND", "RUNNING", "QUEUED", "FAILING");
    for (size_t i = 0; i < json_array_size(totals); i++) {
        const json_t *total = json_array_get(totals, i);
        printf("%-16s %8lld %8lld %8lld\n", admin_text(total, "kind"),
               admin_number(total, "running"), admin_number(total, "queued"),
               admin_number(total, "failing"));
    }
}

static void print_task(const json_t *task)
{
    printf("%-16s %-20s %-16s %-9s %-10s %5s %8lld  %s", admin_text(task, "kind"),
           admin_text(task, "channel"), admin_text(task, "id"), admin_text(task, "phase"),
           admin_text(task, "node"), age_text(task).text, admin_number(task, "failures"),
           or_dash(admin_text(task, "waits_for")));
    if (json_is_integer(json_object_get(task, "percent"))) {
        printf(", %lld%% done", admin_number(task, "percent"));
    }
    const json_int_t next_ms = admin_number(task, "next_attempt_ms");
    if (next_ms != 0) {
        printf(", next attempt at %s", cli_utc_text(next_ms, "%Y-%m-%dT%H:%M:%SZ").text);
    }
    if (admin_text(task, "error")[0] != '\0') {
        printf(", last error: %s", admin_text(task, "error"));
    }
    putchar('\n');
}

static void print_tasks(const json_t *answer)
{
    const json_t *tasks = json_object_get(answer, "tasks");
    if (json_array_size(tasks) == 0) {
        puts("No tasks.");
        return;
    }
    print_totals(json_object_get(answer, "totals"));
    printf("\n%-16s %-20s %-16s %-9s %-10s %5s %8s  %s\n", "KIND", "CHANNEL", "ID", "PHASE", "NODE",
           "AGE", "FAILURES", "WAITS FOR");
    for (size_t i = 0; i < json_array_size(tasks); i++) {
        print_task(json_array_get(tasks, i));
    }
    if (admin_flag(answer, "more")) {
        puts("There are more tasks. Use --kind, --channel or --limit.");
    }
}

#define WORK_HEADING "\n%-10s %-24s %6s %5s  %s\n"
#define WORK_ROW     "%-10s %-24s %6lld %5s  %s\n"

static void print_other_work(const json_t *node)
{
    const char *name = admin_text(node, "name");
    const json_t *routines = json_object_get(node, "routines");
    for (size_t i = 0; i < json_array_size(routines); i++) {
        const json_t *routine = json_array_get(routines, i);
        printf(WORK_ROW, name, admin_text(routine, "name"), admin_number(routine, "count"),
               age_text(routine).text, or_dash(admin_text(routine, "waits_for")));
    }
    json_t *requests = json_object_get(node, "requests");
    for (void *it = json_object_iter(requests); it != NULL;
         it = json_object_iter_next(requests, it)) {
        printf(WORK_ROW, name, "API requests", json_integer_value(json_object_iter_value(it)), "-",
               json_object_iter_key(it));
    }
}

static bool has_other_work(const json_t *nodes)
{
    for (size_t i = 0; i < json_array_size(nodes); i++) {
        const json_t *node = json_array_get(nodes, i);
        if (json_array_size(json_object_get(node, "routines")) > 0 ||
            json_object_size(json_object_get(node, "requests")) > 0) {
            return true;
        }
    }
    return false;
}

static void print_overview(const struct admin_call *a)
{
    const json_t *nodes = json_object_get(a->answer, "nodes");
    print_tasks(a->answer);
    if (has_other_work(nodes)) {
        printf(WORK_HEADING, "NODE", "OTHER WORK", "COUNT", "AGE", "WAITS FOR");
    }
    for (size_t i = 0; i < json_array_size(nodes); i++) {
        print_other_work(json_array_get(nodes, i));
    }
    for (size_t i = 0; i < json_array_size(nodes); i++) {
        const json_t *node = json_array_get(nodes, i);
        if (admin_text(node, "problem")[0] != '\0') {
            printf("Warning: the work of %s is missing: %s\n", admin_text(node, "name"),
                   admin_text(node, "problem"));
        }
    }
}

static enum cli_exit list_tasks(struct admin_call *a, struct admin_request *request)
{
    char path[128];
    (void)str_print(path, sizeof(path), "%s?limit=%u%s%s", request->path, a->number,
                    a->words[KIND] != NULL ? "&kind=$0" : "",
                    a->words[CHANNEL] != NULL ? "&channel=$1" : "");
    struct admin_request filtered = *request;
    filtered.path = path;
    return admin_send(a, &filtered);
}

static const struct cli_option options[] = {
    {"--kind", "KIND", "Only tasks of this kind, such as webhook", CLI_TEXT(words[KIND])},
    {"--channel", "NAME", "Only tasks of this channel or user", CLI_TEXT(words[CHANNEL])},
    {"--limit", "N", "List at most N tasks; the totals count all",
     CLI_NUMBER(number, 1, LISTED_MAX), .initial = "100"},
    {.table = admin_options},
    {0},
};

const struct cli_command cli_tasks_command = {
    .doc = "List the tasks that run or are queued on all nodes, and what they wait for. Running "
           "tasks come first, and then those that have failed.",
    .options = options,
    ADMIN_REQUEST("GET", "/api/admin/tasks", .takes_incomplete = true, .print = print_overview,
                  .run = list_tasks),
};
