/* Any text as a ticket for watching: one that is accepted has no other spelling. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "nodes/site/audience/ticket.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const struct config config = {.secret = "one secret"};
    struct watch_ticket ticket;
    char again[WATCH_TICKET_SIZE];
    char *text = strndup((const char *)data, size);
    if (text != NULL && watch_ticket_read(&config, "mara", text, 0, &ticket)) {
        watch_ticket_write(&config, "mara", &ticket, again);
        assert(strcmp(text, again) == 0);
    }
    free(text);
    return 0;
}
