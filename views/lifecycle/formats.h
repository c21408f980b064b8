/* The codecs, sizes and frame rates that a rendition has had. Master playlists must describe all of
 * its video, also the placeholder. Kept from rules level 16 on. Pure. */
#ifndef VIEWS_LIFECYCLE_FORMATS_H
#define VIEWS_LIFECYCLE_FORMATS_H

#include "proto/lifecycle.pb-c.h"
#include "views/lifecycle/lifecycle.h"

/* Its newest format, whose codecs come first, and perhaps the earlier ones. Codecs that don't fit
 * are left out. */
struct lifecycle_formats formats_of(const struct lifecycle_rendition *r, bool with_earlier);
/* For the fold, before `m` replaces the newest format. */
void formats_note_start(struct lifecycle_rendition *r, const Weir__RenditionStart *m);

/* The earlier ones, as a part of the stored rendition. */
void formats_put(struct bytes *out, const struct lifecycle_rendition *r);
void formats_take(struct cursor *c, struct lifecycle_rendition *r);

#endif
