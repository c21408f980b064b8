#include "nodes/services/video/source_copy.h"

#include <assert.h>
#include <string.h>

#include "media/package/rendition.h"
#include "views/ladder/cache.h"
#include "views/lifecycle/formats.h"

#define ENCODED_LINES_MAX 1080

static_assert(LADDER_TRAITS_FLAWED == (RENDITION_OPEN_GOP | RENDITION_INTERLACED) &&
                  LADDER_TRAITS_CODECS == (RENDITION_COMMON | RENDITION_HEVC | RENDITION_RARE),
              "the views know which sources need a copy");

bool source_is_flawed(const struct lifecycle_rendition *source)
{
    return (source->traits & (RENDITION_OPEN_GOP | RENDITION_INTERLACED)) != 0;
}

bool source_is_mixed(const struct lifecycle_rendition *source)
{
    unsigned codecs = source->traits & (RENDITION_COMMON | RENDITION_HEVC | RENDITION_RARE);
    return __builtin_popcount(codecs) > 1;
}

bool source_needs_other_audio(const struct lifecycle_rendition *source)
{
    return strcasestr(formats_of(source, true).codecs, ",opus") != NULL ||
           (source->traits & RENDITION_SURROUND) != 0;
}

static uint32_t lines_of(const struct lifecycle_rendition *r)
{
    return r->width < r->height ? r->width : r->height;
}

bool source_copy_is(const struct lifecycle_rendition *r, const struct lifecycle_rendition *source)
{
    return rendition_of(r->name).kind == RENDITION_ENCODED &&
           (lines_of(r) >= lines_of(source) || lines_of(r) >= ENCODED_LINES_MAX);
}
