/* Why a page may not broadcast. The code chooses its text, and whether it tries again. */
#ifndef NODES_INGEST_BROWSER_REFUSALS_H
#define NODES_INGEST_BROWSER_REFUSALS_H

#include "nodes/runtime/role.h"
#include "nodes/site/secrets/pass.h"

#define BROWSER_UNAVAILABLE "unavailable"

struct browser_refusal {
    const char *code; /* NULL: none */
    const char *text;
    bool is_lasting; /* the user lacks the right */
};

/* Those who may make a channel's stream key may broadcast on it. Loop thread. */
struct browser_refusal browser_check_right(const struct node *node, const struct pass *pass,
                                           const char *channel);
/* The code for a session's message to its encoder. Pure. */
const char *browser_code_of(const char *text);

#endif
