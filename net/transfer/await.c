#include "net/transfer/await.h"

#include "base/fiber/signal.h"

struct awaited {
    void (*inspect)(void *data, struct transfer *transfer);
    void *data;
    bool has_ended;
    struct fiber_signal ended;
};

static void on_ended(struct transfer *transfer)
{
    struct awaited *awaited = transfer->data;
    awaited->has_ended = true;
    awaited->inspect(awaited->data, transfer);
    fiber_signal_raise(&awaited->ended);
}

int transfer_await(struct transfer *transfer,
                   void (*inspect)(void *data, struct transfer *transfer), void *data)
{
    struct awaited awaited = {.inspect = inspect, .data = data};
    if (fiber_is_cancelled()) {
        transfer_free(transfer);
        return WEIR_ECLOSED;
    }
    if (transfer != NULL) {
        transfer->data = &awaited;
    }
    const int rc = transfer_start(transfer, on_ended);
    if (rc != 0) {
        return rc;
    }
    (void)fiber_signal_await(&awaited.ended, "transfer");
    if (!awaited.has_ended) {
        transfer_cancel(transfer);
        return WEIR_ECLOSED;
    }
    return 0;
}
