/* A private test is a live broadcast that only the channel's team may watch. Loop thread. */
#ifndef NODES_SITE_PRIVATE_TEST_H
#define NODES_SITE_PRIVATE_TEST_H

#include "views/views.h"

/* True if the audience of the channel, or of its live broadcasts, is AUDIENCE_INVITED without
 * guests and groups. True also after an error of the views. */
bool private_test_is_chosen(struct views *views, const char *channel);

#endif
