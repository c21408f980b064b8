/* Prints findings, as text or as JSON. */
#ifndef NODES_DOCTOR_OUTPUT_H
#define NODES_DOCTOR_OUTPUT_H

#include <jansson.h>

#include "clients/cli/cli.h"
#include "nodes/doctor/finding.h"

struct doctor_output {
    bool is_json;
    json_t *findings; /* NULL: text, or out of memory */
    unsigned counts[FINDING_STATUSES];
};

void doctor_output_begin(struct doctor_output *out, bool json);
void doctor_output_add(struct doctor_output *out, const char *subject, struct finding finding);
/* Prints the summary. Returns the exit status of the command. */
enum cli_exit doctor_output_end(struct doctor_output *out);

#endif
