/* Private to the files that read and write a batch's header: the table in log/batch.h. */
#ifndef LOG_RECORDS_BATCH_PRIV_H
#define LOG_RECORDS_BATCH_PRIV_H

#include <assert.h>

#include "log/batch.h"

enum {
    AT_BASE_OFFSET = 0,
    AT_LENGTH = 8,
    AT_LEADER_EPOCH = 12,
    AT_MAGIC = 16,
    AT_CRC = 17,
    AT_ATTRIBUTES = 21, /* the CRC covers from here to the end */
    AT_LAST_OFFSET_DELTA = 23,
    AT_BASE_TIMESTAMP = 27,
    AT_MAX_TIMESTAMP = 35,
    AT_PRODUCER_ID = 43,
    AT_PRODUCER_EPOCH = 51,
    AT_BASE_SEQUENCE = 53,
    AT_RECORD_COUNT = 57,
};
static_assert(AT_RECORD_COUNT + 4 == BATCH_HEADER_SIZE, "see the table in log/batch.h");

#define LENGTH_BASE (AT_LENGTH + 4) /* batchLength counts from here */
#define BATCH_MAGIC 2

static inline size_t batch_size_of(const void *data)
{
    return (size_t)load_be32((const uint8_t *)data + AT_LENGTH) + LENGTH_BASE;
}

/* Writes the length and the CRC of a batch of `size` bytes. */
void batch_seal(uint8_t *data, size_t size);
/* WEIR_ECORRUPT. */
int batch_check_crc(const void *data, const struct batch_info *info, struct error *err);

#endif
