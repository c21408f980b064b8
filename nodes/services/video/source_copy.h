/* The encoded copy that replaces a source which browsers show wrongly. Pure. */
#ifndef NODES_SERVICES_VIDEO_SOURCE_COPY_H
#define NODES_SERVICES_VIDEO_SOURCE_COPY_H

#include "views/lifecycle/lifecycle.h"

/* True for a source with open GOPs or interlaced pictures. */
bool source_is_flawed(const struct lifecycle_rendition *source);
/* True for a source whose encoder has changed the codec. */
bool source_is_mixed(const struct lifecycle_rendition *source);
/* True if it has had Opus, or more than two channels. */
bool source_needs_other_audio(const struct lifecycle_rendition *source);
/* True for an encoded rendition of the source's size, or of the largest size that is encoded. */
bool source_copy_is(const struct lifecycle_rendition *r, const struct lifecycle_rendition *source);

#endif
