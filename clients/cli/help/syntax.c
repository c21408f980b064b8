/* Commands keep their struct argp to themselves. argp passes it to the hook of --version, so a
 * child process runs each command with that option. */
#include "clients/cli/help/syntax.h"

#include <sys/wait.h>
#include <unistd.h>

/* Of the child process: the hook has no argument for them. */
static struct {
    struct syntax syntax;
    syntax_cb cb;
    FILE *out;
} request;

static void on_version(FILE *stream, struct argp_state *state)
{
    (void)stream;
    /* The root has the command's parser as its first child, then those of --help and --version. */
    request.syntax.argp = state->root_argp->children[0].argp;
    request.cb(request.out, &request.syntax);
    _exit(fflush(request.out) == 0 ? CLI_OK : CLI_FAILED);
}

static _Noreturn void run_child(const struct syntax *syntax, syntax_cb cb, FILE *out)
{
    char name[] = "weir", option[] = "--version";
    char *argv[] = {name, option, NULL};
    request.syntax = *syntax;
    request.cb = cb;
    request.out = out;
    argp_program_version_hook = on_version;
    (void)syntax->command->run(2, argv);
    _exit(CLI_FAILED);
}

enum cli_exit syntax_each(const struct cli_group *group, syntax_cb cb, FILE *out)
{
    for (const struct cli_command *c = group->commands; c->name != NULL; c++) {
        struct syntax syntax = {.group = group, .command = c};
        int status = 0;
        (void)snprintf(syntax.words, sizeof(syntax.words), "%s%s%s", group->name,
                       cli_group_is_command(group) ? "" : " ", c->name);
        if (fflush(out) != 0) {
            return cli_fail(CLI_FAILED, "can't write the text for `weir %s`: %m", syntax.words);
        }
        pid_t pid = fork();
        if (pid == 0) {
            run_child(&syntax, cb, out);
        }
        if (pid < 0 || waitpid(pid, &status, 0) != pid || status != 0) {
            return cli_fail(CLI_FAILED, "can't write the text for `weir %s`", syntax.words);
        }
    }
    return CLI_OK;
}

static bool is_end(const struct argp_option *o)
{
    return o->name == NULL && o->key == 0 && o->doc == NULL && o->group == 0;
}

// NOLINTNEXTLINE(misc-no-recursion): as deep as the parsers are nested
void syntax_options(const struct argp *argp, const struct argp *except, syntax_option_cb cb,
                    FILE *out)
{
    for (const struct argp_option *o = argp->options; o != NULL && !is_end(o); o++) {
        if (o->name != NULL && (o->flags & (OPTION_HIDDEN | OPTION_DOC)) == 0) {
            cb(out, o);
        }
    }
    for (const struct argp_child *c = argp->children; c != NULL && c->argp != NULL; c++) {
        if (c->argp != except) {
            syntax_options(c->argp, except, cb, out);
        }
    }
}
