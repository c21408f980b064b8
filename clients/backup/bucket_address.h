/* The server, path and credentials of a bucket, from a target's options and the environment. */
#ifndef CLIENTS_BACKUP_BUCKET_ADDRESS_H
#define CLIENTS_BACKUP_BUCKET_ADDRESS_H

#include "clients/backup/target.h"
#include "store/s3_client.h"

/* WEIR_EINVAL, with the remedy. */
int bucket_address_parse(const struct target_options *options, struct s3_address *ret_address,
                         struct error *err);

#endif
