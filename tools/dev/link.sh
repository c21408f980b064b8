#!/bin/bash
# link.sh COMPILER ARG...: links with mold, and with the default linker if that fails.
# mold 1.10 loops forever on some inputs, so its CPU time is limited. It can also begin the RELRO
# segment on an unmapped page, and such a program does not load.
(
    ulimit -t 20
    "$@" -fuse-ld=mold -Wl,--no-threads,--no-fork,-z,norelro
) || "$@"
