/* Lets a fuzzer's input pass the checksum of a journal's message. */
#ifndef TESTS_FUZZ_LIVE_JOURNAL_CHECKSUM_H
#define TESTS_FUZZ_LIVE_JOURNAL_CHECKSUM_H

#include "base/bytes.h"
#include "base/crc32c.h"
#include "proto/frame.h"

static inline void mend_checksum(uint8_t *frame, size_t left)
{
    size_t len = left >= FRAME_HEADER_SIZE ? load_le32(frame + 4) : 0;
    if (len >= FRAME_HEADER_SIZE && len <= left) {
        store_le32(frame, crc32c(0, frame + 4, len - 4));
    }
}

#endif
