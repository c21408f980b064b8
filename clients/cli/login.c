/* --login: commands of the log as one of its users, without the cluster secret. */
#include "clients/cli/login.h"

#include <stdlib.h>
#include <string.h>
#include <termios.h>
#include <unistd.h>

#include "base/text/strbuf.h"
#include "proto/access_rule.h"

#define BYTE_ORDER_MARK "\xef\xbb\xbf"

static void check_login(struct cli_parser *p)
{
    const struct cli_cluster *c = p->args;
    struct error err = {0};
    if (c->login != NULL && access_user_name_check(c->login, &err) != 0) {
        cli_refuse(p, "--login: %s", err.text);
    }
    if (c->login == NULL && c->password_path != NULL) {
        cli_refuse(p, "--password-file needs --login");
    }
    if (c->login != NULL && c->secret_path != NULL) {
        cli_refuse(p, "--login and --secret-file exclude each other");
    }
}

#define CLI_ARGS struct cli_cluster
const struct cli_option cli_login_options[] = {
    {.help = "A user of the log:"},
    {"--login", "USER",
     "Log in as this user instead of with the cluster secret. --tls then needs only the CA",
     CLI_TEXT(login)},
    {"--password-file", "FILE",
     "Holds the password (default: $" CLI_PASSWORD_VARIABLE ", then the terminal)",
     CLI_TEXT(password_path)},
    {.check = check_login},
    {.table = cli_cluster_options},
    {0},
};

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
    if (password[0] == '\0' || !str_copy(ret_password, CLI_PASSWORD_SIZE, password)) {
        return cli_fail(CLI_USAGE, "%s: expected a password of 1 to %d bytes in the first line",
                        path, CLI_PASSWORD_SIZE - 1);
    }
    return CLI_OK;
}

enum cli_exit cli_login_resolve(struct cli_cluster *c)
{
    const char *given = getenv(CLI_PASSWORD_VARIABLE);
    c->secret[0] = '\0';
    if (c->password_path != NULL) {
        return cli_password_of_file(c->password_path, c->password);
    }
    if (given != NULL && given[0] != '\0' && str_copy(c->password, sizeof(c->password), given)) {
        return CLI_OK;
    }
    if (given == NULL && isatty(STDIN_FILENO)) {
        return cli_password_of_file("-", c->password);
    }
    return cli_fail(CLI_USAGE,
                    "--login needs a password of 1 to %d bytes: use --password-file, or set %s",
                    CLI_PASSWORD_SIZE - 1, CLI_PASSWORD_VARIABLE);
}
