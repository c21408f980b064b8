/* The CPU priority of RocksDB's compactions. */
#ifndef VIEWS_STORE_PRIORITY_H
#define VIEWS_STORE_PRIORITY_H

/* On a busy machine, a compaction then gets a third of a loop's share: it lasts longer, and delays
 * the fold less. A much lower priority would let the loop wait for RocksDB's mutex. */
#define COMPACTION_NICE 5

/* Starts the thread that compacts all stores of the process, with COMPACTION_NICE added to the
 * caller's nice value. Call it before opening a store. After a failure, RocksDB starts that thread
 * with the caller's priority. */
void compaction_thread_start(void);

#endif
