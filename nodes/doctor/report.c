/* Passes the findings of a check to the command. */
#include <assert.h>
#include <limits.h>
#include <stdarg.h>
#include <string.h>
#include <unistd.h>

#include "base/text/strbuf.h"
#include "nodes/doctor/doctor.h"

static void send_finding(const struct doctor *d, const struct finding *finding)
{
    static_assert(sizeof(*finding) <= PIPE_BUF, "a finding is written and read in one piece");
    if (write(d->findings_fd, finding, sizeof(*finding)) != sizeof(*finding)) {
        _exit(CLI_FAILED);
    }
}

void doctor_good(const struct doctor *d, const char *fmt, ...)
{
    struct finding finding = {.status = FINDING_GOOD};
    va_list args;
    va_start(args, fmt);
    (void)str_vshorten(finding.text, sizeof(finding.text), fmt, args);
    va_end(args);
    send_finding(d, &finding);
}

void doctor_report(const struct doctor *d, enum finding_status status, const char *remedy,
                   const char *fmt, ...)
{
    struct finding finding = {.status = status};
    va_list args;
    assert(status != FINDING_GOOD && remedy[0] != '\0');
    va_start(args, fmt);
    (void)str_vshorten(finding.text, sizeof(finding.text), fmt, args);
    va_end(args);
    (void)str_shorten(finding.remedy, sizeof(finding.remedy), "%s", remedy);
    send_finding(d, &finding);
}

struct doctor_text doctor_text(const char *fmt, ...)
{
    struct doctor_text result;
    va_list args;
    va_start(args, fmt);
    (void)str_vshorten(result.text, sizeof(result.text), fmt, args);
    va_end(args);
    return result;
}

void doctor_list_add(struct doctor_text *list, const char *item)
{
    size_t len = strlen(list->text);
    (void)str_shorten(list->text + len, sizeof(list->text) - len, "%s%s", len > 0 ? ", " : "",
                      item);
}

void doctor_give_up(const struct doctor *d, const char *reason)
{
    doctor_report(d, FINDING_UNKNOWN, "Raise the limits for memory, processes and open files.",
                  "the check could not start: %s", reason);
    _exit(CLI_OK);
}
