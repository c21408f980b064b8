/* Any properties give an error, or a log-in within the limits of SCRAM. */
#include <stdlib.h>
#include <string.h>

#include "clients/cli/kafka/properties.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct kafka_security s;
    struct error err;
    char *text = strndup((const char *)data, size);
    if (text != NULL && kafka_properties_parse(text, &s, &err) == 0 && s.mechanism != NULL &&
        (strlen(s.user) >= SCRAM_USER_SIZE || strlen(s.password) > SCRAM_PASSWORD_MAX)) {
        abort();
    }
    free(text);
    return 0;
}
