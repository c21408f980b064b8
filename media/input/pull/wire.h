/* What a node and `weir pull` exchange beside AUDIO, VIDEO, PACE and SAMPLE of media/input/wire.h.
 * The caller is 0, or for 68 to 70 the number of a fetch. "|" is a NUL.
 *
 *   type         from     number              data
 *   65 OPEN      node     SRT's latency, ms   URL | user | password |
 *   66 FAILED    process  enum pull_problem   a detail for the owner, or nothing
 *   67 REDIRECT  process  0                   URL
 *   68 FETCH     process  enum pull_file      first byte (8), bytes or 0 for all (8), URL
 *   69 BODY      node     0                   the next piece of the answer; of a redirect, its URL
 *   70 FETCHED   node     status of HTTP, or 0
 *   71 NOTE      process  0                   what can't be played at the moment, or nothing
 *   72 TEARDOWN  process  0                   what the node sends to the camera when it disconnects
 *   73 RESUME    both     0                   text for the next process, which gets it before OPEN
 *
 * Pure. */
#ifndef MEDIA_INPUT_PULL_WIRE_H
#define MEDIA_INPUT_PULL_WIRE_H

#include "media/input/wire.h"

#define PULL_FETCHES   2 /* at a time */
#define PULL_FETCH_MAX (64u << 20)
#define PULL_TEXT_MAX  (32u << 10) /* of TEARDOWN and RESUME */

enum pull_wire_type {
    PULL_WIRE_OPEN = 65,
    PULL_WIRE_FAILED,
    PULL_WIRE_REDIRECT,
    PULL_WIRE_FETCH,
    PULL_WIRE_BODY,
    PULL_WIRE_FETCHED,
    PULL_WIRE_NOTE,
    PULL_WIRE_TEARDOWN,
    PULL_WIRE_RESUME,
};
#define PULL_MESSAGE(name, ...)                                                                    \
    (&(const struct input_message){.type = (enum input_wire_type)PULL_WIRE_##name, __VA_ARGS__})

enum pull_file { PULL_FILE_PLAYLIST, PULL_FILE_KEY, PULL_FILE_MEDIA, PULL_FILES };

enum pull_problem {
    PULL_INTERNAL,
    PULL_UNREACHABLE,
    PULL_PROTOCOL,
    PULL_LOGIN,
    PULL_NOT_FOUND,
    PULL_REFUSED,
    PULL_FORMAT,
    PULL_SILENT,
    PULL_CLOSED,
    PULL_ENDED,
    PULL_PROBLEMS,
};

#endif
