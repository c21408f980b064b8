/* Which missing video a media playlist of a broadcast leaves out. A folder in its path says so:
 *
 *   no folder           nothing; EXT-X-GAP marks it, so a player's time equals the position
 *   omit-all            all cuts and gaps
 *   omit-lost.3-5.9-12  all gaps, and the cuts in those ranges of segments
 *
 * A growing playlist may only be appended to, but a cut moves all later segments. So the master
 * playlist of a running broadcast names the cuts so far, and a later one is only marked for those
 * who already watch. Pure. */
#ifndef MEDIA_PACKAGE_OMISSION_H
#define MEDIA_PACKAGE_OMISSION_H

#include <stdbool.h>
#include <stdint.h>

#define OMISSION_PARAMETER   "omit" /* of a master playlist */
#define OMISSION_RANGES_MAX  8
#define OMISSION_FOLDER_SIZE 128

enum omission_kind { OMIT_NONE, OMIT_ALL, OMIT_LISTED };

struct omission {
    enum omission_kind kind;
    unsigned n_ranges;
    struct omission_range {
        uint64_t from_msn, to_msn; /* without the latter */
    } ranges[OMISSION_RANGES_MAX];
};

/* The value of the parameter, which may be NULL. Returns NULL, or an error text for a 400. */
const char *omission_parse_parameter(const char *text, enum omission_kind *ret_kind);
/* The folder's name, up to a slash or the text's end. */
bool omission_parse_folder(const char *text, struct omission *ret_omission);
/* With its slash; "" for OMIT_NONE. False: it is too long. */
bool omission_folder(const struct omission *omission, char ret_folder[OMISSION_FOLDER_SIZE]);
/* Ranges must ascend, and are joined where they touch. False: it has no room. */
bool omission_add(struct omission *omission, uint64_t from_msn, uint64_t to_msn);
bool omission_lists(const struct omission *omission, uint64_t msn);
bool omission_equal(const struct omission *a, const struct omission *b);

#endif
