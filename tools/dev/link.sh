#!/bin/bash
# link.sh COMMAND...: links with mold. Version 1.10 can loop forever, and then links the same input
# at the next attempt. So the CPU time is limited, and a failed command is repeated once.
ulimit -t 60
"$@" || "$@"
