# shellcheck shell=bash
# An emulated ARM64 machine with Debian's kernel. Unlike qemu-user, it enforces seccomp and
# Landlock. Sourced by run.sh, which sets SYSROOT and GUEST.

# Those of the network card, in the order of loading. The kernel has NVMe and ext4 built in.
GUEST_MODULES=(virtio_ring virtio virtio_mmio failover net_failover virtio_net)
# Level 6 shows which processes seccomp kills.
GUEST_KERNEL_OPTIONS='root=/dev/nvme0n1 rootwait rw init=/init panic=-1 cryptomgr.notests'
GUEST_KERNEL_OPTIONS+=' console=ttyAMA0 loglevel=6'

guest_add_modules() {
    local name file count=0
    mkdir "$GUEST/root/modules"
    for name in "${GUEST_MODULES[@]}"; do
        file=$(find "$SYSROOT/usr/lib/modules" -name "$name.ko" -o -name "$name.ko.xz")
        if [ -n "$file" ]; then # otherwise it is built in
            xz -dcf "$file" >"$GUEST/root/modules/$count-$name.ko"
            count=$((count + 1))
        fi
    done
}

# Makes $GUEST/root, to which the caller adds job.sh and its files.
guest_prepare() {
    rm -rf "$GUEST"
    mkdir -p "$GUEST"
    cp -al "$SYSROOT" "$GUEST/root"
    rm -rf "$GUEST"/root/{boot,usr/include,usr/lib/modules}
    find "$GUEST/root/usr/lib" -name '*.a' -delete
    mkdir -p "$GUEST"/root/{proc,sys,dev,tmp,busybox,etc}
    chmod 1777 "$GUEST/root/tmp"
    echo '127.0.0.1 localhost' >"$GUEST/root/etc/hosts"
    install -m 755 tools/arm64/init.sh "$GUEST/root/init"
    guest_add_modules
}

# guest_start [FORWARD...]: sets guest_pid. QEMU's `restrict` also drops answers over UDP, so it is
# off with forwarded ports. Use those only in a network namespace.
guest_start() {
    local network=user,id=net forward
    [ $# -gt 0 ] || network+=,restrict=on
    for forward in "$@"; do
        network+=,hostfwd=$forward
    done
    mke2fs -q -t ext4 -E lazy_itable_init=0,lazy_journal_init=1 -d "$GUEST/root" "$GUEST/disk" 8G \
        >/dev/null
    rm -rf "$GUEST/root"
    # With -icount, the guest's clock counts a nanosecond for each instruction. So its time limits
    # hold, however slow the emulation is.
    qemu-system-aarch64 -machine virt -cpu neoverse-n1 -smp 2 -m 2G -icount shift=0 \
        -nodefaults -display none -no-reboot -serial "file:$GUEST/console" \
        -kernel "$SYSROOT"/boot/vmlinuz-* \
        -append "$GUEST_KERNEL_OPTIONS" \
        -drive "file=$GUEST/disk,if=none,id=disk,format=raw,cache=unsafe" \
        -device nvme,drive=disk,serial=weir \
        -netdev "$network" -device virtio-net-device,netdev=net &
    guest_pid=$!
}

guest_end() {
    if [ -n "${guest_pid:-}" ]; then
        kill "$guest_pid" 2>/dev/null || true
        wait "$guest_pid" || true
        guest_pid=''
    fi
    rm -f "$GUEST/disk"
}

# What the job has printed.
guest_output() {
    tr -d '\r' <"$GUEST/console" | sed -n '/^Linux .* aarch64$/,$p'
}
