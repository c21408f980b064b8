/* weir manual: weir(1), a page for each group of commands, and weir.conf(5). */
#include <limits.h>
#include <string.h>

#include "base/text/strbuf.h"
#include "clients/blocking/wait.h"
#include "clients/cli/cli.h"
#include "clients/cli/help/roff.h"
#include "config/table.h"

/* --- Commands --- */

static void put_option(FILE *out, const struct cli_option *option)
{
    if (!cli_is_shown_option(option)) {
        return;
    }
    fputs(".TP\n", out);
    if (option->letter != '\0') {
        fprintf(out, "\\fB\\-%c\\fR, ", option->letter);
    }
    roff_bold(out, option->name);
    if (option->value != NULL) {
        fputs("=\\fI", out);
        roff_words(out, option->value, strlen(option->value));
        fputs("\\fR", out);
    }
    fputc('\n', out);
    roff_text(out, cli_help_of(option).text);
}

/* Each line is one way to call the command. */
static void put_usage(FILE *out, const char *words, const char *line)
{
    for (;;) {
        size_t len = strcspn(line, "\n");
        fputs("\\fBweir\\fR ", out);
        roff_bold(out, words);
        fputs(len > 0 ? " [OPTION...] " : " [OPTION...]", out);
        roff_words(out, line, len);
        fputc('\n', out);
        if (line[len] == '\0') {
            return;
        }
        fputs(".br\n", out);
        line += len + 1;
    }
}

static void put_paragraph(FILE *out, const char *text)
{
    if (text != NULL) {
        fputs(".PP\n", out);
        roff_text(out, text);
    }
}

/* weir(1) has the cluster options and the usual exit status. */
static void put_command(FILE *out, const struct cli_group *group, const struct cli_command *command)
{
    struct cli_syntax s;
    bool alone = cli_group_is_command(group);
    bool reaches_cluster = false;
    cli_syntax_of(command, &s);
    if (alone) {
        fputs(".SH SYNOPSIS\n", out);
    } else {
        fputs(".SS ", out);
        roff_text(out, command->name);
    }
    put_usage(out, cli_words_of(group, command).text, s.usage);
    fputs(alone ? ".SH DESCRIPTION\n" : ".PP\n", out);
    roff_text(out, command->doc);
    for (size_t i = 0; i < s.n; i++) {
        if (s.at[i].table == cli_cluster_options) {
            reaches_cluster = true;
        } else {
            put_option(out, s.at[i].row);
        }
    }
    put_paragraph(out, reaches_cluster ? "It takes the cluster options of `weir`(1)." : NULL);
    put_paragraph(out, command->notes);
    put_paragraph(out, command->exits);
}

static void put_group_page(FILE *out, const char *name, const struct cli_group *group)
{
    roff_begin(out, name, 1, group->summary);
    if (!cli_group_is_command(group)) {
        fprintf(out, ".SH SYNOPSIS\n\\fBweir %s\\fR COMMAND ...\n.SH COMMANDS\n", group->name);
    }
    for (const struct cli_command *const *c = group->commands; *c != NULL; c++) {
        put_command(out, group, *c);
    }
    fputs(".SH SEE ALSO\n\\fBweir\\fR(1), \\fBweir.conf\\fR(5)\n", out);
}

static void put_program_page(FILE *out)
{
    roff_begin(out, "weir", 1, "self-hosted live streaming with chat and subscriptions");
    fputs(".SH SYNOPSIS\n\\fBweir\\fR COMMAND ...\n.SH DESCRIPTION\n", out);
    roff_text(out, "`weir node` runs a node of a cluster. The other commands set up, administer "
                   "and check it. Every command has `--help`.");
    fputs(".SH COMMANDS\n", out);
    for (size_t i = 0; cli_group_at(i) != NULL; i++) {
        fprintf(out, ".TP\n\\fBweir\\-%s\\fR(1)\n", cli_group_at(i)->name);
        roff_text(out, cli_group_at(i)->summary);
    }
    fputs(".SH CLUSTER OPTIONS\n", out);
    roff_text(out, "Commands that reach the cluster take these options.");
    struct cli_syntax s;
    cli_syntax_of(&(const struct cli_command){.options = cli_cluster_options}, &s);
    for (size_t i = 0; i < s.n; i++) {
        put_option(out, s.at[i].row);
    }
    fputs(".SH EXIT STATUS\n", out);
    roff_text(out, CLI_EXIT_HELP);
    fputs(".SH SEE ALSO\n", out);
    roff_text(out, "`weir.conf`(5), and the guides in the folder share/doc/weir of the "
                   "installation.");
}

/* --- The configuration --- */

static void put_config_option(FILE *out, const struct option_spec *spec)
{
    const struct option_text expects = option_expects(spec);
    fputs(".TP\n", out);
    roff_bold(out, spec->name);
    fputs(option_is_list(spec) ? " (repeated)\n" : "\n", out);
    roff_text(out, spec->help);
    fputs(".br\nTakes ", out);
    roff_words(out, expects.text, strlen(expects.text));
    if (spec->initial == NULL) {
        fputs("; must be given", out);
    } else if (spec->initial[0] != '\0') {
        fputs("; default ", out);
        roff_bold(out, spec->initial);
    }
    fputs(".\n", out);
}

static void put_config_page(FILE *out)
{
    roff_begin(out, "weir.conf", 5, "the configuration of a Weir node");
    fputs(".SH SYNOPSIS\n" CONFIG_PATH_DEFAULT "\n.SH DESCRIPTION\n", out);
    roff_text(out,
              "Each line is `name = value`. A comment begins with `#`, at the start of a line or "
              "behind a space. Quotes around a value keep its spaces. An option may be given once, "
              "unless it is marked as repeated.\n\n"
              "Times may have a unit, such as `250ms`, `2s`, `10m`, `12h` or `7d`. So may sizes: "
              "`512K`, `64M`, `1.5G`.\n\n"
              "The variable `WEIR_A_B_C` replaces the option `a.b_c`, and `WEIR_A_B_C_FILE` names "
              "a file with its value.\n\n"
              "A node reads the file at its start. `weir node --check` checks it.");
    fputs(".SH OPTIONS\n", out);
    for (size_t i = 0; i < option_table_len; i++) {
        put_config_option(out, &option_table[i]);
    }
    fputs(".SH SEE ALSO\n", out);
    roff_text(out, "`weir`(1), `weir-node`(1), `weir-doctor`(1)");
}

/* --- Files --- */

struct page {
    char path[PATH_MAX];
    FILE *out;
};

static bool page_open(struct page *page, struct env *env, const char *dir, const char *name,
                      unsigned section)
{
    struct error err = {0};
    if (!str_format(page->path, sizeof(page->path), "%s/man%u/%s.%u", dir, section, name,
                    section)) {
        (void)cli_fail(CLI_FAILED, "the name of the folder is too long");
        return false;
    }
    char *slash = strrchr(page->path, '/');
    *slash = '\0';
    if (env_dir_make(env, page->path, &err) != 0) {
        (void)cli_fail(CLI_FAILED, "%s", err.text);
        return false;
    }
    *slash = '/';
    page->out = fopen(page->path, "we");
    if (page->out == NULL) {
        (void)cli_fail(CLI_FAILED, "%s: %m", page->path);
    }
    return page->out != NULL;
}

static bool page_close(struct page *page)
{
    bool failed = ferror(page->out) != 0;
    if (fclose(page->out) != 0 || failed) {
        (void)cli_fail(CLI_FAILED, "can't write %s: %m", page->path);
        return false;
    }
    return true;
}

static bool write_pages(struct env *env, const char *dir)
{
    struct page page;
    for (size_t i = 0; cli_group_at(i) != NULL; i++) {
        char name[NAME_MAX];
        (void)snprintf(name, sizeof(name), "weir-%s", cli_group_at(i)->name);
        if (!page_open(&page, env, dir, name, 1)) {
            return false;
        }
        put_group_page(page.out, name, cli_group_at(i));
        if (!page_close(&page)) {
            return false;
        }
    }
    if (!page_open(&page, env, dir, "weir.conf", 5)) {
        return false;
    }
    put_config_page(page.out);
    if (!page_close(&page) || !page_open(&page, env, dir, "weir", 1)) {
        return false;
    }
    put_program_page(page.out);
    return page_close(&page);
}

struct arguments {
    const char *dir;
};

#define CLI_ARGS struct arguments
static const struct cli_option options[] = {
    {"DIR", NULL, "a folder for the pages, such as ~/.local/share/man", CLI_TEXT(dir), .min = 1},
    {0},
};

static int run(const struct cli_call *call)
{
    const struct arguments *a = call->args;
    return write_pages(blocking_env(), a->dir) ? CLI_OK : CLI_FAILED;
}

const struct cli_command cli_manual_command = {
    .doc = "Write the manual pages into DIR/man1 and DIR/man5. The package has them already.",
    CLI_OPTIONS(options),
    .run = run,
};
