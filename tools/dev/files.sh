# shellcheck shell=bash
# Lists the files of the project. Sourced by common.sh.

# project_files [PATTERN...]: those that git tracks or would track. PATTERN is a pathspec.
project_files() {
    local files file
    files=$(git ls-files --cached --others --exclude-standard -- "$@") ||
        die "git cannot list the files"
    while IFS= read -r file; do
        [ ! -f "$file" ] || echo "$file"
    done <<<"$files"
}

# Our C sources, in every folder.
c_files() {
    project_files '*.c' '*.h' | grep . || die "git lists no C files"
}
