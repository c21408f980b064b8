/* The server, path and credentials of a bucket, from a target's options and the environment. */
#ifndef CLIENTS_BACKUP_BUCKET_ADDRESS_H
#define CLIENTS_BACKUP_BUCKET_ADDRESS_H

#include "clients/backup/target.h"

#define BUCKET_FOLDER_MAX 200

struct bucket_address {
    char origin[CONFIG_URL_MAX]; /* scheme, host and port */
    char bucket[64];
    char folder[BUCKET_FOLDER_MAX + 2]; /* empty, or with a last slash; not encoded */
    char region[64], key[129], secret[256];
    uint32_t timeout_ms;
};
/* WEIR_EINVAL, with the remedy. */
int bucket_address_parse(const struct target_options *options, struct bucket_address *ret_address,
                         struct error *err);

#endif
