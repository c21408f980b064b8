/* The options of `weir recording upload` that describe the video. */
#ifndef CLIENTS_CLI_RECORDING_DETAILS_H
#define CLIENTS_CLI_RECORDING_DETAILS_H

#include <jansson.h>

#include "clients/cli/cli.h"
#include "clients/cli/recording/date.h"

/* NULL: not given. */
struct cli_details {
    const char *source, *description, *description_file, *date, *chapters_file;
    char plain_date[CLI_DATE_SIZE]; /* `date` may point here */
};
extern const struct cli_option cli_details_options[];

/* The members of a request to /imports; call json_decref. NULL: no option was given. On failure
 * the reason is on stderr. */
enum cli_exit cli_details_read(const struct cli_details *details, json_t **ret_body);

#endif
