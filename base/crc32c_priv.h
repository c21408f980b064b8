/* The two implementations behind crc32c, for tests that compare them. */
#ifndef BASE_CRC32C_PRIV_H
#define BASE_CRC32C_PRIV_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Whether crc32c uses instructions of this processor: SSE 4.2, or the CRC extension of ARMv8. */
bool crc32c_has_instructions(void);
/* What crc32c computes without them. */
uint32_t crc32c_portable(uint32_t crc, const void *data, size_t n);

#endif
