/* What a limited pass (nodes/common/pass.h) may request. Pure. */
#ifndef NODES_API_ACCOUNTS_PASS_RULES_H
#define NODES_API_ACCOUNTS_PASS_RULES_H

#include "nodes/common/endpoint.h"

bool pass_may_request(const struct endpoint *endpoint);

#endif
