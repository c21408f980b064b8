/* Names that look alike, such as troll, tr0ll, t_roll and troll22, have a skeleton in common. The
 * chat view stores skeletons, so a change needs a new level of fold rules. Pure. */
#ifndef VIEWS_LOOK_ALIKE_H
#define VIEWS_LOOK_ALIKE_H

#include "views/name.h"

#define SKELETONS 2 /* with the digits at the end read as letters, and without them */

struct skeletons {
    char of[SKELETONS][NAME_LEN_MAX + 1];
};
/* Names must be valid. */
struct skeletons skeletons_of(const char *name);
bool names_look_alike(const char *a, const char *b);

#endif
