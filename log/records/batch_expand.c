/* The functions of log/batch.h that need the decoders. */
#include "log/records/batch_priv.h"
#include "log/records/compression.h"

int batch_expand(const void *data, size_t n, struct bytes *scratch, const uint8_t **ret_plain,
                 size_t *ret_len, struct error *err)
{
    struct batch_info info;
    int rc = batch_parse(data, n, &info, err);
    if (rc != 0) {
        return rc;
    }
    enum batch_codec codec = batch_codec_of(&info);
    if (codec == BATCH_CODEC_NONE) {
        *ret_plain = data;
        *ret_len = info.size;
        return 0;
    }
    bytes_reset(scratch);
    bytes_put(scratch, data, BATCH_HEADER_SIZE);
    rc = compression_decode(codec, (const uint8_t *)data + BATCH_HEADER_SIZE,
                            info.size - BATCH_HEADER_SIZE, scratch);
    if (rc == WEIR_ETOOBIG) {
        return error_set(err, rc, "batch: more than %zu bytes after decompression (%s)",
                         scratch->max, compression_name(codec));
    }
    if (rc != 0) {
        return error_set(err, rc, "batch: can't decompress its records (%s): %s",
                         compression_name(codec),
                         rc == WEIR_ECORRUPT ? "malformed data" : error_name(rc));
    }
    store_be16(scratch->data + AT_ATTRIBUTES, (uint16_t)(info.attributes & ~BATCH_ATTRIBUTE_CODEC));
    batch_seal(scratch->data, scratch->len);
    *ret_plain = scratch->data;
    *ret_len = scratch->len;
    return 0;
}

int batch_iter_expand(struct batch_iter *it, const void *data, size_t n, struct bytes *scratch,
                      struct error *err)
{
    const uint8_t *plain;
    size_t len;
    int rc = batch_expand(data, n, scratch, &plain, &len, err);
    return rc == 0 ? batch_iter_init(it, plain, len, err) : rc;
}
