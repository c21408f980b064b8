/* An entry as JSON, without secrets. Errors stick in `out`. */
#ifndef VIEWS_SCHEMA_PRINT_H
#define VIEWS_SCHEMA_PRINT_H

#include "views/fold.h"

/* An object with the key's parts. */
void stored_print_key(struct bytes *out, const struct table_key *key);
/* Null, a number or a message. Other bytes are shown in hex and as ASCII. */
void stored_print_value(struct bytes *out, const struct stored_key *kv);

#endif
