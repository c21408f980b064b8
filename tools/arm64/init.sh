#!/bin/busybox sh
# shellcheck shell=sh
# The first process of the emulated machine. It runs /job.sh, prints its status, and powers off.
export PATH=/usr/bin:/usr/sbin:/busybox
/bin/busybox --install -s /busybox
[ -e /bin/sh ] || ln -s busybox /bin/sh
mount -t proc proc /proc
mount -t sysfs sysfs /sys
mount -t devtmpfs dev /dev
for module in /modules/*.ko; do
    insmod "$module"
done
ip link set lo up
ip address add 10.0.2.15/24 dev eth0
ip link set eth0 up

uname -srm
sh -e /job.sh
echo "job status: $?"
poweroff -f
