/* For tests of the lifecycle view: a worker whose entries are published first, and recorded later.
 * Segments have two parts of one second and 1,000 bytes. */
#ifndef TESTS_UNIT_VIEWS_LIFECYCLE_PUBLISHED_FEED_H
#define TESTS_UNIT_VIEWS_LIFECYCLE_PUBLISHED_FEED_H

#include "lifecycle_feed.h"
#include "views/lifecycle/journal.h"
#include "views/lifecycle/preview.h"

#define OK(verdict) assert_int_equal(verdict, VERDICT_OK)
#define TEST(name)  cmocka_unit_test_setup_teardown(name, published_setup, published_teardown)

extern struct lifecycle_feed feed;

/* A live channel with an open journal, and without renditions. */
int published_setup(void **state);
int published_teardown(void **state);

enum verdict open_journal(uint32_t version, uint64_t incarnation);
enum verdict close_journal(uint32_t version, bool is_complete);
/* Drops the entries, assigns a worker and opens its journal. It continues at the log's end. */
void next_worker(void);

void publish_start(uint32_t rendition, bool discontinuity);
void publish_pause(uint32_t rendition);
/* A paused rendition continues with the source's newest segment. */
void publish_parts(uint32_t rendition, unsigned n);
/* The rendition's next entries, if there are so many. */
void record_entries(uint32_t rendition, unsigned n, enum lifecycle_gap_reason unrecorded);
void record_all(void);
/* The n-th one of this worker. */
Weir__LifecycleRecord *entry_at(unsigned n);

/* Loads the view from its store. */
void restart(void);
const struct lifecycle_channel *recorded(void);
struct lifecycle_preview *preview(void);
const struct lifecycle_channel *published(void);
Weir__PublishedEnd *published_end(void);
enum verdict cut_published(int64_t from_ms, int64_t to_ms);
/* For each segment of the ring: x if it is cut, else _ if it is unrecorded, else a dot. */
const char *draw(const struct lifecycle_channel *c, uint32_t rendition);

#endif
