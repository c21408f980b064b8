#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "views/ladder/ladder.h"
#include "views/text.h"

#define NONCE_DIGITS 8
#define SUFFIX_LEN   (1 + NONCE_DIGITS)

struct ladder_name ladder_name_new(const char *quality, uint32_t nonce)
{
    struct ladder_name name;
    assert(strlen(quality) + SUFFIX_LEN <= LIFECYCLE_NAME_MAX);
    (void)snprintf(name.text, sizeof(name.text), "%sx%08" PRIx32, quality, nonce);
    return name;
}

bool ladder_is_added(const char *name)
{
    const size_t len = strcspn(name, "-");
    return len > SUFFIX_LEN && len <= LIFECYCLE_NAME_MAX && name[len - SUFFIX_LEN] == 'x' &&
           strspn(name + len - NONCE_DIGITS, "0123456789abcdef") == NONCE_DIGITS;
}

struct ladder_name ladder_quality_of(const char *name)
{
    struct ladder_name quality;
    text_copy(quality.text, sizeof(quality.text), name);
    if (ladder_is_added(name)) {
        quality.text[strcspn(name, "-") - SUFFIX_LEN] = '\0';
    }
    return quality;
}
