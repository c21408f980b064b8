/* The CPU priority of RocksDB's flushes and compactions. */
#ifndef VIEWS_STORE_PRIORITY_H
#define VIEWS_STORE_PRIORITY_H

/* On a busy machine, each then gets a third of a loop's share: it lasts longer, and delays the fold
 * less. A much lower priority would let the loop wait for RocksDB's mutex. */
#define BACKGROUND_STORE_NICE 5

/* Starts the two threads that flush and compact all stores of the process, with
 * BACKGROUND_STORE_NICE added to the caller's nice value. Call it before opening a store. After a
 * failure, RocksDB starts them with the caller's priority. */
void background_threads_start(void);

#endif
