/* The engine's tables. Every view has them. Only their tags, and those of views/effects.h, begin
 * with the byte FF. */
#ifndef VIEWS_SCHEMA_TABLES_H
#define VIEWS_SCHEMA_TABLES_H

#include "views/schema/table.h"

extern const struct view_table engine_rules, engine_migrations, engine_outbox, engine_outbox_newest,
    engine_user_index, engine_erasure_index;
/* Ends with NULL. */
extern const struct view_table *const engine_tables[];

#endif
