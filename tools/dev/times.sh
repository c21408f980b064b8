# shellcheck shell=bash
# Keeps the times of the jobs that pass, and copies them into the plan: ./dev test --update-plan.

TIMES=build/test-times
OWN_ROW_FROM_S=4 # a shorter test keeps using the row KIND/*

# note_times JOB SECONDS CPU_DS
note_times() {
    echo "$1 $2 $((($3 + 5) / 10))" >>$TIMES
}

# The newest CPU time replaces the plan's. A loaded machine stretches a test, so its seconds only go
# down. A step keeps its longest CPU time, because most builds find their work done.
update_plan() {
    local updated
    [ -s $TIMES ] || die "no test has passed here yet, so there are no times for $PLAN"
    updated=$(awk -v own_row_from=$OWN_ROW_FROM_S -f tools/dev/times.awk $TIMES "$PLAN")
    echo "$updated" >"$PLAN"
    echo "$PLAN: $(grep -cE '^[a-z][^ ]* +[0-9]+ +-' "$PLAN") rows have no CPU time yet"
}
