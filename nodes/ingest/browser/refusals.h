/* Why a session has dismissed a page. */
#ifndef NODES_INGEST_BROWSER_REFUSALS_H
#define NODES_INGEST_BROWSER_REFUSALS_H

#include "nodes/services/encoders/page_login.h"

/* The code for a session's message to its encoder. Pure. */
const char *browser_code_of(const char *text);

#endif
