/* HTML's named character references, sorted for strcmp. entities.cmake generates the table. */
#ifndef MEDIA_TEXT_ENTITIES_H
#define MEDIA_TEXT_ENTITIES_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define HTML_ENTITY_NAME_MAX 31

struct html_entity {
    char name[HTML_ENTITY_NAME_MAX + 1];
    uint32_t codes[2]; /* the second one may be 0 */
    bool may_omit_semicolon;
};

extern const struct html_entity html_entities[];
extern const size_t html_entity_count;

#endif
