/* Errors of the configuration quote what the operator has typed, and a secret in the wrong place
 * is among the usual mistakes. Findings are often pasted into requests for help. Pure. */
#ifndef NODES_DOCTOR_REDACT_H
#define NODES_DOCTOR_REDACT_H

/* Removes lines that are no option, the passwords of URLs, and Stripe's keys. */
void doctor_redact(char *text);

#endif
