#include "clients/cli/cli.h"

#include <argp.h>
#include <errno.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include "base/system/systemd.h"
#include "clients/cli/help/reference.h"

enum cli_exit(cli_fail)(enum cli_exit status, const char *fmt, ...)
{
    va_list args;
    va_start(args, fmt);
    (void)fprintf(stderr, "%sweir: ", systemd_priority(LOG_ERROR));
    (void)vfprintf(stderr, fmt, args);
    fputc('\n', stderr);
    va_end(args);
    return status;
}

enum cli_exit cli_exit_of(int code)
{
    switch (code) {
    case 0:
        return CLI_OK;
    case WEIR_ETIMEOUT:
    case WEIR_EUNAVAILABLE:
    case WEIR_EUNKNOWN:
    case WEIR_ENOTLEADER:
    case WEIR_EBUSY:
    case WEIR_ECLOSED:
    case -ECONNREFUSED:
    case -ECONNRESET:
    case -EHOSTUNREACH:
    case -ENETUNREACH:
        return CLI_UNAVAILABLE;
    default:
        return CLI_FAILED;
    }
}

bool cli_parse_u64(const char *text, uint64_t min, uint64_t max, uint64_t *ret_value)
{
    char *end = NULL;
    if (text[0] < '0' || text[0] > '9') {
        return false;
    }
    errno = 0;
    unsigned long long v = strtoull(text, &end, 10);
    if (errno != 0 || *end != '\0' || v < min || v > max) {
        return false;
    }
    *ret_value = v;
    return true;
}

static struct cli_program running;

const struct cli_program *cli_program(void)
{
    return &running;
}

const struct cli_group *cli_group_at(size_t i)
{
    for (size_t k = 0; k < CLI_TABLES; k++) {
        for (const struct cli_group *g = running.tables[k]; g != NULL && g->name != NULL; g++) {
            if (i-- == 0) {
                return g;
            }
        }
    }
    return NULL;
}

bool cli_group_is_command(const struct cli_group *g)
{
    return g->commands[0]->name == NULL;
}

struct cli_text cli_words_of(const struct cli_group *g, const struct cli_command *c)
{
    struct cli_text words;
    (void)snprintf(words.text, sizeof(words.text), "%s%s%s", g->name, c->name != NULL ? " " : "",
                   c->name != NULL ? c->name : "");
    return words;
}

static void print_usage(FILE *out)
{
    fputs("Usage: weir COMMAND ...\n\n", out);
    for (size_t i = 0; cli_group_at(i) != NULL; i++) {
        const struct cli_group *g = cli_group_at(i);
        struct cli_syntax s;
        cli_syntax_of(g->commands[0], &s);
        s.usage[strcspn(s.usage, "\n")] = '\0';
        fprintf(out, "  weir %s %-*s %s\n", g->name, 24 - (int)strlen(g->name),
                cli_group_is_command(g) ? s.usage : "COMMAND", g->summary);
    }
    fputs("\nFor troubleshooting, begin with `weir doctor`.", out);
    fputs("\nEvery command has --help. " CLI_EXIT_HELP "\n", out);
}

static void print_group_usage(FILE *out, const struct cli_group *g)
{
    fprintf(out, "Usage: weir %s COMMAND ...\n\n", g->name);
    for (const struct cli_command *const *c = g->commands; *c != NULL; c++) {
        fprintf(out, "  weir %-25s %s\n", cli_words_of(g, *c).text, (*c)->summary);
    }
    fputs("\nEvery command has --help. " CLI_EXIT_HELP "\n", out);
}

static bool is_help(const char *word)
{
    return strcmp(word, "--help") == 0 || strcmp(word, "-h") == 0 || strcmp(word, "-?") == 0 ||
           strcmp(word, "help") == 0;
}

static int run_command(const struct cli_group *g, const struct cli_command *c, int argc,
                       char **argv)
{
    char name[64];
    (void)snprintf(name, sizeof(name), "weir %s", cli_words_of(g, c).text);
    argv[0] = name;
    return cli_run(c, argc, argv);
}

static int run_in_group(const struct cli_group *g, int argc, char **argv)
{
    if (cli_group_is_command(g)) {
        return run_command(g, g->commands[0], argc, argv);
    }
    if (argc < 2) {
        print_group_usage(stderr, g);
        return CLI_USAGE;
    }
    for (const struct cli_command *const *c = g->commands; *c != NULL; c++) {
        if (strcmp(argv[1], (*c)->name) == 0) {
            return run_command(g, *c, argc - 1, argv + 1);
        }
    }
    if (is_help(argv[1])) {
        print_group_usage(stdout, g);
        return CLI_OK;
    }
    cli_fail(CLI_USAGE, "no command '%s %s'", g->name, argv[1]);
    print_group_usage(stderr, g);
    return CLI_USAGE;
}

int cli_main(const struct cli_program *program, int argc, char **argv)
{
    running = *program;
    if (argc < 2) {
        print_usage(stderr);
        return CLI_USAGE;
    }
    for (size_t i = 0; cli_group_at(i) != NULL; i++) {
        const struct cli_group *g = cli_group_at(i);
        if (strcmp(argv[1], g->name) == 0) {
            return run_in_group(g, argc - 1, argv + 1);
        }
        if (argc > 2 && is_help(argv[1]) && strcmp(argv[2], g->name) == 0) {
            static char help[] = "--help";
            bool names_command = argc > 3 && !cli_group_is_command(g);
            char *words[] = {argv[2], names_command ? argv[3] : help, help, NULL};
            return run_in_group(g, 3, words);
        }
    }
    if (is_help(argv[1])) {
        print_usage(stdout);
        return CLI_OK;
    }
    if (strcmp(argv[1], "--help-commands") == 0) {
        reference_print();
        return CLI_OK;
    }
    if (strcmp(argv[1], "--version") == 0 || strcmp(argv[1], "-V") == 0 ||
        strcmp(argv[1], "version") == 0) {
        puts(argp_program_version != NULL ? argp_program_version : "weir");
        return CLI_OK;
    }
    cli_fail(CLI_USAGE, "no command '%s'", argv[1]);
    print_usage(stderr);
    return CLI_USAGE;
}

void cli_accept_h(int argc, char **argv)
{
    static char help[] = "--help";
    if (argc > 2 && strcmp(argv[argc - 1], "-h") == 0 && argv[argc - 2][0] != '-') {
        argv[argc - 1] = help;
    }
}
