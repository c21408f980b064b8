/* What `weir captions:...` returns to its node. It is never stored, and both are the same program.
 *
 *   the encoding's name and a NUL; for a refused file, only the reason and a NUL
 *   4  the number of invalid cues, big endian
 *   5  for each of the first CAPTION_FAULTS_LISTED: its line, big endian, and its enum cue_fault
 *      the list of cues (base/text/cues.h)
 *
 * Pure; any thread. */
#ifndef MEDIA_TEXT_CAPTION_REPORT_H
#define MEDIA_TEXT_CAPTION_REPORT_H

#include "base/text/cues.h"

#define CAPTION_FAULTS_LISTED 100
#define CAPTION_NOTE_MAX      256

#define CAPTION_REPORT_MAX (CAPTION_NOTE_MAX + 5 + 5 * CAPTION_FAULTS_LISTED + CUE_FILE_BYTES_MAX)

enum cue_fault {
    CUE_BAD_TIMES,
    CUE_REVERSED,
    CUE_NO_DURATION,
    CUE_TOO_LONG,
    CUE_TOO_MUCH_TEXT,
    CUE_BAD_ENCODING,
    CUE_FAULTS,
};
extern const struct cue_fault_text {
    const char *reason, *message;
} cue_fault_texts[CUE_FAULTS];

/* The cues that were skipped, in the order of the file. */
struct caption_faults {
    uint32_t n; /* with those that are not listed */
    struct caption_fault {
        uint32_t line;
        enum cue_fault kind;
    } listed[CAPTION_FAULTS_LISTED];
};
void caption_faults_add(struct caption_faults *faults, uint32_t line, enum cue_fault kind);
uint32_t caption_faults_listed(const struct caption_faults *faults);

struct caption_report {
    const char *note; /* the encoding; without cues, the reason */
    struct caption_faults faults;
    struct cursor list;
};
/* Errors stick in `out`. */
void caption_report_put(struct bytes *out, const struct caption_report *report);
/* The report borrows the data. Its list is not checked. False: it is malformed. */
bool caption_report_parse(const uint8_t *data, size_t len, struct caption_report *ret_report);

#endif
