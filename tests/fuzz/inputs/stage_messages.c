/* One message of a page on a stage. */
#include <assert.h>
#include <string.h>

#include "nodes/services/stage/messages.h"
#include "views/stage/stage.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct stage_message m;
    if (stage_message_read(data, size, &m) != 0) {
        return 0;
    }
    if (m.type == STAGE_MESSAGE_HELLO) {
        assert(strlen(m.secret) < size);
        assert(m.seat <= STAGE_SEATS && (m.seat > 0) == (m.role == STAGE_AS_SOURCE));
    }
    if (m.type == STAGE_MESSAGE_DESCRIPTION || m.type == STAGE_MESSAGE_RESTART) {
        assert(strlen(m.pair) < size);
    }
    if (m.type == STAGE_MESSAGE_DESCRIPTION) {
        assert(strlen(m.sdp) < size && m.ufrag[0] != '\0' && strchr(m.ufrag, ':') == NULL);
        assert(strlen(m.ufrag) <= STAGE_CREDENTIAL_MAX);
        assert(strlen(m.password) <= STAGE_CREDENTIAL_MAX);
    }
    stage_message_close(&m);
    return 0;
}
