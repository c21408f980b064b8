# shellcheck shell=bash
# The steps that prepare tests, such as builds. The runner treats a step as the job prepare/NAME,
# and starts a test as soon as the steps that it needs have passed.

# Each lane runs its steps in this order. Those that lock the folder `build` come first, because
# tests wait for that lock too.
# shellcheck disable=SC2034 # for schedule.sh
STEP_LANES=(
    'web_modules lint_modules e2e_modules page generators'
    "program jepsen faults tidy package archive image units ${!RELEASE_OF_FLAG[*]}
        sanitized tsan fuzzers"
)

declare -A STEPS_OF=()        # by test
declare -A TESTS_OF_STEP=()   # by step
declare -A PACKAGE_PURPOSES=() # a set

# needs STEP...: the function needs_KIND calls this for the test in NEEDY.
needs() {
    local step
    for step in "$@"; do
        STEPS_OF[$NEEDY]+=" prepare/$step"
        TESTS_OF_STEP[prepare/$step]+=" ${NEEDY#*/}"
    done
}

# needs_packages PURPOSE...
needs_packages() {
    local purpose
    for purpose in "$@"; do
        PACKAGE_PURPOSES[$purpose]=yes
    done
}

# collect_needs TEST...: installs their packages at once, so that sudo asks only at the start.
collect_needs() {
    for NEEDY in "$@"; do
        "needs_${NEEDY%%/*}" "${NEEDY#*/}"
    done
    packages_need test "${!PACKAGE_PURPOSES[@]}"
}

# prepare_surroundings e2e/NAME...: all that these tests need but the program.
prepare_surroundings() {
    local step
    collect_needs "$@"
    for step in "${!TESTS_OF_STEP[@]}"; do
        [ "$step" = prepare/program ] || run_prepare "${step#*/}"
    done
}

# copy_program FOLDER: tests use a copy, which no later build replaces.
copy_program() {
    install -D -t "$1/bin" build/{weir,libweir_names.so,libweir_slow_sync.so}
    ln -sfn "$PWD/clients" "$1/clients" # the program finds the web app there
}

prepare_program() {
    build_program
    locked build copy_program "$WEIR_RUN"
}

# prepare_units NAME...: the programs of these CTest tests.
prepare_units() {
    local targets
    mapfile -t targets < <(ctest_targets build-asan |
        awk -v names=" $* " 'index(names, " " $1 " ") { print $2 }')
    [ ${#targets[@]} -eq 0 ] || build_c build-asan -DWEIR_ASAN=ON -- "${targets[@]}"
}

# run_prepare STEP NAME...: the NAMEs are those of the tests that need it, without their kind.
run_prepare() {
    case $1 in
    web_modules) npm_ready clients/web ;;
    lint_modules) npm_ready tools/lint ;;
    e2e_modules) npm_ready tests/e2e ;;
    generators) npm_ready tests/e2e/api/generators ;;
    page) build_page ;;
    program) prepare_program ;;
    jepsen) build_jepsen ;;
    faults) build_faults ;;
    tidy) configure_lint ;;
    package) ./dev package --deb ;;
    archive) ./dev package ;;
    image) ./dev image --format docker ;;
    units) prepare_units "${@:2}" ;;
    sanitized) build_c build-asan -DWEIR_ASAN=ON -- weir weir_names weir_slow_sync ;;
    tsan) shift && build_c build-tsan -DWEIR_TSAN=ON -- "${@/#/test_}" ;;
    fuzzers) build_fuzzers "$SHORT_FUZZ" ;;
    *) build_commit "${RELEASE_OF_FLAG[$1]}" "build/$1" ;;
    esac
}
