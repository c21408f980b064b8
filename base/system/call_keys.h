/* Keys for env_call_start whose calls never share a queue with those of ordinary keys: small
 * numbers, addresses and hashes. */
#ifndef BASE_SYSTEM_CALL_KEYS_H
#define BASE_SYSTEM_CALL_KEYS_H

#include <stdint.h>

/* For slow work, behind which others must not wait. */
#define CALL_KEYS_SLOW      61 /* each has a queue of its own */
#define CALL_KEY_SLOW_FIRST (UINT64_MAX - CALL_KEYS_SLOW + 1)

static inline uint64_t call_key_slow(uint64_t hash)
{
    return CALL_KEY_SLOW_FIRST + hash % CALL_KEYS_SLOW;
}

/* For live video. Each has a queue of its own, and never waits for a thread. */
#define CALL_KEYS_LIVE      20
#define CALL_KEY_LIVE_FIRST (CALL_KEY_SLOW_FIRST - CALL_KEYS_LIVE)

static inline uint64_t call_key_live(uint64_t number)
{
    return CALL_KEY_LIVE_FIRST + number % CALL_KEYS_LIVE;
}

/* Each has a thread of its own too. So a frozen disk stops no work that needs no write, and the
 * probes of such a disk take no thread from others. */
enum call_thread {
    CALL_THREAD_WEB_FILES,
    CALL_THREAD_COMPRESSION,
    CALL_THREAD_DATA_PROBE,
    CALL_THREAD_MEDIA_PROBE,
    CALL_THREADS
};
#define CALL_KEY_THREAD_FIRST (CALL_KEY_LIVE_FIRST - CALL_THREADS)

static inline uint64_t call_key_thread(enum call_thread thread)
{
    return CALL_KEY_THREAD_FIRST + thread;
}

#endif
