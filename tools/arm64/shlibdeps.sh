#!/bin/bash
# dpkg-shlibdeps for cpack. dpkg does not know the packages of the sysroot, so they are in a list.
sysroot=$(dirname "$(readlink -f "$0")")/../../build-arm64/sysroot
DEB_HOST_ARCH=arm64 exec dpkg-shlibdeps "-L$sysroot/shlibs" \
    "-l$sysroot/usr/lib/aarch64-linux-gnu" "$@"
