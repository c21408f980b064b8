/* What signed URLs open. Loop thread. */
#ifndef NODES_SITE_AUDIENCE_ADDRESS_H
#define NODES_SITE_AUDIENCE_ADDRESS_H

#include "nodes/site/audience/proofs.h"

/* For the current ticket of a signed URL. It covers the audiences of its signing and wider ones. */
bool address_covers(const struct proofs *proofs, const struct account_audience *audience);

#endif
