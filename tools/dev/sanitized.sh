# shellcheck shell=bash
# The kind `sanitized`: the end-to-end files, with the program that has ASan and UBSan.

# They run no program of the build: only the packages or the image, or they read files.
NOT_SANITIZED='release/(examples|image|install|packages)|site/budget|security/hardened'
NOT_SANITIZED+='|hosting/archive.*'

list_sanitized() {
    list_e2e | sed -E "\#^($NOT_SANITIZED)\$#d"
}

needs_sanitized() {
    needs_e2e_surroundings "$1"
    needs sanitized
    [ "$1" != transactions/native ] || needs program # it links the libraries of that build
}

# install_sanitized FOLDER: a copy of the program for one test, which every user can run. All its
# processes write their reports into the file beside it (tests/sanitized/reports.c).
install_sanitized() {
    chmod 755 "$1"
    install -D -t "$1/bin" build-asan/{weir,libweir_names.so,libweir_slow_sync.so}
    ln -s "$PWD/clients" "$1/clients" # the program finds the page there
    truncate --size 1M "$1/bin/weir.reports"
    chmod 666 "$1/bin/weir.reports"
}

# name_frames PROGRAM: a sandboxed process can't read its symbols, and prints only offsets.
name_frames() {
    local line frame='^ *#[0-9]+ .*/(weir|exe)\+(0x[0-9a-f]+)\)'
    while IFS= read -r line; do
        [[ ! $line =~ $frame ]] || line+=" $(addr2line -fpe "$1" "${BASH_REMATCH[2]}")"
        echo "$line"
    done
}

# finish_sanitized FOLDER: fails if a sanitizer has printed anything.
finish_sanitized() {
    local file=$1/bin/weir.reports kept=$WEIR_E2E_LOGS/sanitizers n_processes len
    read -r n_processes len < <(od -An -tu8 -N16 "$file")
    tail -c +17 "$file" | tr -d '\0' >"$kept"
    head -n 150 "$kept" | name_frames "$1/bin/weir"
    rm -rf "$1"
    [ "$len" -eq 0 ] || die "a sanitizer has reported a fault; all reports are in $kept"
    [ "$n_processes" -gt 0 ] || die "the test has not run the program with sanitizers"
    echo "sanitizers: no report from $n_processes processes"
}

run_sanitized() {
    SANITIZED_FOLDER=$(mktemp -d -t weir-sanitized-XXXXXX)
    install_sanitized "$SANITIZED_FOLDER"
    trap 'finish_sanitized "$SANITIZED_FOLDER"' EXIT # also after a failure or a timeout
    export WEIR_BIN=$SANITIZED_FOLDER/bin/weir
    run_e2e "$1"
}
