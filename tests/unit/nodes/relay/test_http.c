#include <signal.h>

#include "hops.h"

int main(void)
{
    (void)signal(SIGPIPE, SIG_IGN);
    return run_cache_tests() + run_live_tests() + run_parent_tests() + run_forward_tests();
}
