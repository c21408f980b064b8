/* Messages about the configuration quote what the operator has typed, and a secret in the wrong
 * place is among the usual mistakes. They end up in logs and in requests for help. Pure. */
#ifndef CONFIG_REDACT_H
#define CONFIG_REDACT_H

/* Replaces the log-ins of URLs and Stripe's keys by dots. */
void config_redact(char *message);

/* `words` is a line that sets no option, up to its first =. Keeps the first word if it looks like
 * a name, and replaces all else by dots. */
void config_redact_line(char *words);

#endif
