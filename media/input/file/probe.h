/* Judges a file by its first bytes. It refuses only what the conversion would refuse, whatever
 * follows. Inside the sandbox. */
#ifndef MEDIA_INPUT_FILE_PROBE_H
#define MEDIA_INPUT_FILE_PROBE_H

#include "media/input/file/formats.h"

/* `probe` is the message PROBE. 0: the file may be usable. FILE_REFUSED. */
int file_probe(const struct file_range *probe, struct error *err);

#endif
