#include "clients/cli/confirm.h"

#include <ctype.h>
#include <string.h>
#include <strings.h>

enum cli_exit cli_confirm(FILE *to, const char *question)
{
    char line[64] = "";
    fprintf(to, "%s Type yes to continue: ", question);
    (void)fflush(stderr);
    if (!cli_output_flush()) {
        return CLI_FAILED;
    }
    if (fgets(line, sizeof(line), stdin) == NULL) {
        fprintf(to, "\n");
    }
    char *word = line + strspn(line, " \t");
    for (size_t n = strlen(word); n > 0 && isspace((unsigned char)word[n - 1]); n--) {
        word[n - 1] = '\0';
    }
    if (strcasecmp(word, "yes") != 0 && strcasecmp(word, "y") != 0) {
        return cli_fail(CLI_FAILED,
                        "not confirmed; nothing was changed. Scripts confirm with --yes");
    }
    return CLI_OK;
}
