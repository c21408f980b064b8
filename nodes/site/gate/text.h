/* Checks of client text beyond the fold's rules (chat_text_valid).
 *
 * They use Unicode properties, which change with the version of the library. Only a gateway may use
 * them: a fold that did would differ between nodes. Pure; any thread. */
#ifndef NODES_SITE_GATE_TEXT_H
#define NODES_SITE_GATE_TEXT_H

#include <stdbool.h>
#include <stddef.h>

#include "views/chat/chat.h"

#define TEXT_MARKS_MAX   8  /* combining marks in a row, of any script */
#define TEXT_ACCENTS_MAX 4  /* of these, marks that stack on letters of every script */
#define TEXT_HIDDEN_MAX  8  /* invisible characters in a row; the flag of Wales has 7 */
#define TEXT_BLANK_MAX   64 /* blank characters in a row that a page does not collapse */

/* The error text for a message that can't be sent; NULL: it can. */
const char *text_fault(const char *text);

/* Replaces sequences that JSON allows and Unicode text does not, in place and without changing the
 * length: invalid UTF-8, unpaired surrogates and NUL, both as \u escapes. False: there was none. */
bool text_repair_json(char *json, size_t n);

#endif
