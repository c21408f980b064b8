/* weir completion: a script for bash. It needs nothing of the package bash-completion. */
#include <string.h>

#include "clients/cli/help/syntax.h"

static const char script_start[] =
    "# Completion of weir for bash, written by `weir completion`.\n"
    "\n"
    "# Sets the caller's variables for the command $1. Fails if there is no such command.\n"
    "_weir_syntax() {\n"
    "    case $1 in\n";

/* bash splits --config=FILE into three words, and HOST:PORT too. */
static const char script_end[] =
    "    *) return 1 ;;\n"
    "    esac\n"
    "}\n"
    "\n"
    "_weir() {\n"
    "    local word=$2 option=$3 command='' longer i\n"
    "    local words='' flags='' with_value='' with_file='' takes_files=''\n"
    "    COMPREPLY=()\n"
    "    for ((i = 1; i < COMP_CWORD; i++)); do\n"
    "        longer=${command:+$command }${COMP_WORDS[i]}\n"
    "        _weir_syntax \"$longer\" || break\n"
    "        command=$longer\n"
    "    done\n"
    "    words='' flags='' with_value='' with_file='' takes_files=''\n"
    "    _weir_syntax \"$command\"\n"
    "    if [[ $option == = ]]; then\n"
    "        option=${COMP_WORDS[COMP_CWORD - 2]}\n"
    "    fi\n"
    "    if [[ \" $with_file \" == *\" $option \"* ]]; then\n"
    "        compopt -o default\n"
    "    elif [[ \" $with_value \" == *\" $option \"* ]]; then\n"
    "        return 0\n"
    "    elif [[ $word == -* ]]; then\n"
    "        mapfile -t COMPREPLY < <(compgen -W \"$flags --help\" -- \"$word\")\n"
    "    elif [[ -n $takes_files ]]; then\n"
    "        compopt -o default\n"
    "    elif ((i == COMP_CWORD)); then\n"
    "        mapfile -t COMPREPLY < <(compgen -W \"$words\" -- \"$word\")\n"
    "    fi\n"
    "}\n"
    "\n"
    "complete -F _weir weir\n";

/* `placeholders` is the argument of an option, or the usage of a command. May be NULL. */
static bool names_files(const char *placeholders)
{
    static const char *const names[] = {"FILE", "DIR", "FOLDER", "TARGET", "CERT"};
    for (size_t i = 0; placeholders != NULL && i < sizeof(names) / sizeof(names[0]); i++) {
        if (strstr(placeholders, names[i]) != NULL) {
            return true;
        }
    }
    return false;
}

static void put_name(FILE *out, const struct argp_option *option)
{
    fprintf(out, " --%s", option->name);
}

static void put_if_value(FILE *out, const struct argp_option *option)
{
    if (option->arg == NULL || (option->flags & OPTION_ARG_OPTIONAL) != 0) {
        return;
    }
    put_name(out, option);
    if (option->key >= 'a' && option->key <= 'z') {
        fprintf(out, " -%c", option->key);
    }
}

static void put_if_file(FILE *out, const struct argp_option *option)
{
    if (names_files(option->arg)) {
        put_if_value(out, option);
    }
}

static void put_list(FILE *out, const char *variable, const struct syntax *s, syntax_option_cb cb)
{
    fprintf(out, "        %s='", variable);
    syntax_options(s->argp, NULL, cb, out);
    fputs("'\n", out);
}

static void put_command(FILE *out, const struct syntax *s)
{
    fprintf(out, "    '%s')\n", s->words);
    put_list(out, "flags", s, put_name);
    put_list(out, "with_value", s, put_if_value);
    put_list(out, "with_file", s, put_if_file);
    if (names_files(s->argp->args_doc)) {
        fputs("        takes_files=yes\n", out);
    }
    fputs("        ;;\n", out);
}

static void put_command_names(const struct cli_group *group)
{
    printf("    '%s') words='", group->name);
    for (const struct cli_command *c = group->commands; c->name != NULL; c++) {
        printf(" %s", c->name);
    }
    puts("' ;;");
}

static int run(int argc, char **argv)
{
    static const struct argp argp = {
        .doc = "Print the completion script for bash. The package installs it. Without the "
               "package, put `source <(weir completion)` into ~/.bashrc.\v" CLI_EXIT_HELP,
    };
    if (argp_parse(&argp, argc, argv, 0, NULL, NULL) != 0) {
        return CLI_USAGE;
    }
    fputs(script_start, stdout);
    fputs("    '') flags=--version words='", stdout);
    for (size_t i = 0; cli_group_at(i) != NULL; i++) {
        printf(" %s", cli_group_at(i)->name);
    }
    puts("' ;;");
    for (size_t i = 0; cli_group_at(i) != NULL; i++) {
        const struct cli_group *group = cli_group_at(i);
        if (!cli_group_is_command(group)) {
            put_command_names(group);
        }
        if (syntax_each(group, put_command, stdout) != CLI_OK) {
            return CLI_FAILED;
        }
    }
    fputs(script_end, stdout);
    return CLI_OK;
}

const struct cli_command cli_completion_commands[] = {{"", "", run}, {0}};
