#include "nodes/doctor/output.h"

#include "clients/cli/json.h"
#include "config/redact.h"
#include "net/json/grow.h"

static const char *const status_names[FINDING_STATUSES] = {
    [FINDING_GOOD] = "good",       [FINDING_UNUSED] = "unused",   [FINDING_UNKNOWN] = "unknown",
    [FINDING_WARNING] = "warning", [FINDING_PROBLEM] = "problem",
};

/* File names may have any bytes, and a text may have been cut inside a character. */
static void make_printable(char *text)
{
    json_t *as_utf8 = json_string(text);
    for (char *c = text; *c != '\0'; c++) {
        unsigned char byte = (unsigned char)*c;
        if (byte < ' ' || byte == 0x7f || (byte > 0x7f && as_utf8 == NULL)) {
            *c = '?';
        }
    }
    json_decref(as_utf8);
}

void doctor_output_begin(struct doctor_output *out, bool json)
{
    *out = (struct doctor_output){.is_json = json, .findings = json ? json_array() : NULL};
}

void doctor_output_add(struct doctor_output *out, const char *subject, struct finding finding)
{
    const char *status = status_names[finding.status];
    const char *remedy = finding.remedy[0] != '\0' ? finding.remedy : NULL;
    config_redact(finding.text);
    make_printable(finding.text);
    make_printable(finding.remedy);
    out->counts[finding.status]++;
    if (out->is_json) {
        out->findings = json_with_element(
            out->findings, json_pack("{s:s, s:s, s:s, s:s?}", "subject", subject, "status", status,
                                     "text", finding.text, "remedy", remedy));
        return;
    }
    printf("%-8s %-13s %s\n", status, subject, finding.text);
    if (remedy != NULL) {
        printf("%-22s -> %s\n", "", remedy);
    }
}

enum cli_exit doctor_output_end(struct doctor_output *out)
{
    const unsigned *n = out->counts;
    if (!out->is_json) {
        printf("\nproblems: %u, warnings: %u, could not be checked: %u, not configured: %u, "
               "good: %u\n",
               n[FINDING_PROBLEM], n[FINDING_WARNING], n[FINDING_UNKNOWN], n[FINDING_UNUSED],
               n[FINDING_GOOD]);
    } else if (cli_print_json(json_pack("{s:o}", "findings", out->findings)) != CLI_OK) {
        return CLI_FAILED;
    }
    if (n[FINDING_PROBLEM] > 0) {
        return CLI_DIFFERENT;
    }
    return n[FINDING_UNKNOWN] > 0 ? CLI_UNAVAILABLE : CLI_OK;
}
