#!/bin/sh
# The linked program has the protection that CMakeLists.txt asks for. usage: hardening.sh PROGRAM
set -u
program=$1 failed=0

# has WHAT PATTERN COMMAND...: the command's output has the pattern.
has() {
    what=$1 pattern=$2
    shift 2
    "$@" 2>/dev/null | grep -q -e "$pattern" || { echo "$program: no $what" >&2; failed=1; }
}

has "position-independent code" 'Type:.*DYN' readelf -hW "$program"
has "read-only relocations" GNU_RELRO readelf -lW "$program"
has "immediate binding (-z now)" BIND_NOW readelf -dW "$program"
has "stack without execution" 'GNU_STACK.* RW ' readelf -lW "$program"
has "stack protector" __stack_chk_fail readelf -sW --dyn-syms "$program"
if [ "$(uname -m)" = x86_64 ]; then
    has "control-flow protection" endbr64 objdump -d --disassemble=main "$program"
    # base/uv/net.c: its buffers take several pages, each of which is touched.
    # shellcheck disable=SC2016 # the $ is the assembler's
    has "stack-clash protection" 'or[blq].*\$0x0,(%rsp)' \
        objdump -d --disassemble=net_send "$program"
fi
exit $failed
