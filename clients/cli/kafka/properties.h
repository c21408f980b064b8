/* TLS and SASL for another Kafka cluster, from the properties of Java's client or of librdkafka.
 * Properties about anything else are ignored. Pure; any thread. */
#ifndef CLIENTS_CLI_KAFKA_PROPERTIES_H
#define CLIENTS_CLI_KAFKA_PROPERTIES_H

#include <stdbool.h>

#include "base/error.h"
#include "proto/scram.h"

/* Zeroed: neither TLS nor SASL. An absent text is NULL. */
struct kafka_security {
    bool has_tls, skips_host_check, is_pkcs12;
    const char *ca, *cert, *key; /* paths */
    const char *key_password;
    const char *mechanism;       /* NULL: no SASL */
    enum scram_hash hash;        /* 0: PLAIN */
    const char *user, *password; /* within the limits of scram.h */
};

/* Changes `text`, which the result points into. WEIR_ECONFIG; the message has no secret. */
int kafka_properties_parse(char *text, struct kafka_security *ret_security, struct error *err);

#endif
