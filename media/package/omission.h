/* Which missing video the playlists of a broadcast leave out: the query parameter `omit`.
 *
 *   absent           all cuts and gaps
 *   none             nothing; EXT-X-GAP marks them, so a player's time equals the position
 *   lost.3-5.9-12    video that was never recorded, and what is missing in those ranges of segments
 *
 * A growing playlist may only be appended to, but a cut moves all later segments. So the master
 * playlist of a running broadcast names the ranges that are missing so far, and a later cut is only
 * marked for those who already watch. Pure. */
#ifndef MEDIA_PACKAGE_OMISSION_H
#define MEDIA_PACKAGE_OMISSION_H

#include <stdbool.h>
#include <stdint.h>

#define OMISSION_PARAMETER  "omit"
#define OMISSION_RANGES_MAX 16
#define OMISSION_TEXT_SIZE  256

enum omission_kind { OMIT_ALL, OMIT_NONE, OMIT_LISTED };

struct omission {
    enum omission_kind kind;
    unsigned n_ranges;
    struct omission_range {
        uint64_t from_msn, to_msn; /* without the latter */
    } ranges[OMISSION_RANGES_MAX];
};

/* `text` may be NULL. Returns NULL, or an error text for a 400. */
const char *omission_parse(const char *text, struct omission *ret_omission);
/* The parameter's value; "" for OMIT_ALL. False: it is too long. */
bool omission_text(const struct omission *omission, char ret_text[OMISSION_TEXT_SIZE]);
/* Ranges must ascend. False: it has no room. */
bool omission_add(struct omission *omission, uint64_t from_msn, uint64_t to_msn);
bool omission_lists(const struct omission *omission, uint64_t msn);
bool omission_equal(const struct omission *a, const struct omission *b);

#endif
