/* Messages about the configuration quote what the operator has typed, and a secret in the wrong
 * place is among the usual mistakes. They end up in logs and in requests for help. Pure. */
#ifndef CONFIG_REDACT_H
#define CONFIG_REDACT_H

#include <stdbool.h>
#include <stddef.h>

/* The word is long and looks random, or is USER:PASSWORD@HOST. */
bool config_looks_secret(const char *word, size_t len);

/* Replaces by dots: the log-ins of URLs, the keys and tokens of Stripe, OpenAI and Weir, and words
 * in single quotes that look secret. */
void config_redact(char *message);

/* `words` is a line that sets no option, up to its first =. Keeps the first word if it looks like
 * a name, and replaces all else by dots. */
void config_redact_line(char *words);

#endif
