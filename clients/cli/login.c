/* --login: commands of the log as one of its users, without the cluster secret. */
#include "clients/cli/login.h"

#include <stdlib.h>
#include <string.h>
#include <termios.h>
#include <unistd.h>

#include "proto/access_rule.h"

#define BYTE_ORDER_MARK "\xef\xbb\xbf"

enum { KEY_LOGIN = 0x1100, KEY_PASSWORD_FILE };

static const struct argp_option options[] = {
    {0, 0, 0, 0, "A user of the log:", 90},
    {"login", KEY_LOGIN, "USER", 0,
     "Log in as this user instead of with the cluster secret. --tls then needs only the CA", 0},
    {"password-file", KEY_PASSWORD_FILE, "FILE", 0,
     "Holds the password (default: $" CLI_PASSWORD_VARIABLE ", then the terminal)", 0},
    {0},
};

static error_t parse(int key, char *arg, struct argp_state *state)
{
    struct cli_cluster *c = state->input;
    struct error err = {0};
    switch (key) {
    case ARGP_KEY_INIT:
        state->child_inputs[0] = c;
        return 0;
    case KEY_LOGIN:
        if (access_user_name_check(arg, &err) != 0) {
            argp_error(state, "--login: %s", err.text);
        }
        c->login = arg;
        return 0;
    case KEY_PASSWORD_FILE:
        c->password_path = arg;
        return 0;
    case ARGP_KEY_END:
        if (c->login == NULL && c->password_path != NULL) {
            argp_error(state, "--password-file needs --login");
        } else if (c->login != NULL && c->secret_path != NULL) {
            argp_error(state, "--login and --secret-file exclude each other");
        }
        return 0;
    default:
        return ARGP_ERR_UNKNOWN;
    }
}

static const struct argp login_argp = {
    .options = options, .parser = parse, .children = cli_cluster_children};
const struct argp_child cli_login_children[] = {{&login_argp, 0, NULL, 0}, {0}};

bool cli_read_password(FILE *in, const char *prompt, char *ret_password, size_t size)
{
    struct termios shown, hidden;
    bool is_terminal = tcgetattr(fileno(in), &shown) == 0;
    if (is_terminal) {
        hidden = shown;
        hidden.c_lflag &= ~(tcflag_t)ECHO;
        (void)tcsetattr(fileno(in), TCSAFLUSH, &hidden);
        fputs(prompt, stderr);
        (void)fflush(stderr);
    }
    bool good = fgets(ret_password, (int)size, in) != NULL;
    if (is_terminal) {
        (void)tcsetattr(fileno(in), TCSAFLUSH, &shown);
        fputc('\n', stderr);
    }
    ret_password[good ? strcspn(ret_password, "\r\n") : 0] = '\0';
    return ret_password[0] != '\0';
}

enum cli_exit cli_password_of_file(const char *path, char ret_password[CLI_PASSWORD_SIZE])
{
    char line[CLI_PASSWORD_SIZE + sizeof(BYTE_ORDER_MARK)];
    FILE *in = strcmp(path, "-") == 0 ? stdin : fopen(path, "re");
    if (in == NULL) {
        return cli_fail(CLI_USAGE, "%s: %m", path);
    }
    (void)cli_read_password(in, "Password: ", line, sizeof(line));
    if (in != stdin) {
        (void)fclose(in);
    }
    size_t mark = strlen(BYTE_ORDER_MARK);
    const char *password = strncmp(line, BYTE_ORDER_MARK, mark) == 0 ? line + mark : line;
    if (password[0] == '\0' || strlen(password) >= CLI_PASSWORD_SIZE) {
        return cli_fail(CLI_USAGE, "%s: expected a password of 1 to %d bytes in the first line",
                        path, CLI_PASSWORD_SIZE - 1);
    }
    memcpy(ret_password, password, strlen(password) + 1);
    return CLI_OK;
}

enum cli_exit cli_login_resolve(struct cli_cluster *c)
{
    const char *given = getenv(CLI_PASSWORD_VARIABLE);
    c->secret[0] = '\0';
    if (c->password_path != NULL) {
        return cli_password_of_file(c->password_path, c->password);
    }
    if (given != NULL && given[0] != '\0' && strlen(given) < sizeof(c->password)) {
        memcpy(c->password, given, strlen(given) + 1);
        return CLI_OK;
    }
    if (given == NULL && isatty(STDIN_FILENO)) {
        return cli_password_of_file("-", c->password);
    }
    return cli_fail(CLI_USAGE,
                    "--login needs a password of 1 to %d bytes: use --password-file, or set %s",
                    CLI_PASSWORD_SIZE - 1, CLI_PASSWORD_VARIABLE);
}
