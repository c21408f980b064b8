/* Keys for env_call_start whose calls never share a queue with those of ordinary keys: small
 * numbers, addresses and hashes. For slow work, behind which live parts must not wait. */
#ifndef BASE_SYSTEM_CALL_KEYS_H
#define BASE_SYSTEM_CALL_KEYS_H

#include <stdint.h>

#define CALL_KEYS_SLOW      61 /* each has a queue of its own */
#define CALL_KEY_SLOW_FIRST (UINT64_MAX - CALL_KEYS_SLOW + 1)

static inline uint64_t call_key_slow(uint64_t hash)
{
    return CALL_KEY_SLOW_FIRST + hash % CALL_KEYS_SLOW;
}

#endif
