# shellcheck shell=bash
# Lists the files of the project. Sourced by common.sh, and by tools/lint/files.mjs.

# Whether git can read a repository whose top is this folder. An unpacked archive has none, or lies
# inside another project's. Git also refuses a repository that another user owns.
has_own_repository() {
    local prefix
    prefix=$(git rev-parse --show-prefix 2>/dev/null) && [ -z "$prefix" ]
}

# git_on_files ARG...: without a repository of our own, git gets an empty one. All files are then
# untracked, and .gitignore still applies.
git_on_files() {
    local empty status=0
    if has_own_repository; then
        git "$@"
        return
    fi
    empty=$(mktemp -d) || return
    (
        unset "${!GIT_@}"
        git init --quiet --bare --template= "$empty" &&
            git --git-dir="$empty" --work-tree=. -c core.excludesFile=/dev/null "$@"
    ) || status=$?
    rm -rf "$empty"
    return $status
}

# project_files [PATTERN...]: those that git tracks or would track. PATTERN is a pathspec.
project_files() {
    local files file
    if ! files=$(git_on_files -c core.quotePath=false ls-files --cached --others --deduplicate \
        --exclude-standard -- "$@"); then
        echo "dev: git cannot list the files" >&2
        exit 1
    fi
    while IFS= read -r file; do
        [ ! -f "$file" ] || echo "$file"
    done <<<"$files"
}

# Our C sources, in every folder.
c_files() {
    project_files '*.c' '*.h' | grep . || die "git lists no C files"
}
