# For times.sh. Reads lines of "JOB SECONDS CPU", then the plan, and prints the updated plan.

function at_least_one(n) { return n < 1 ? 1 : n }

function print_row(name, row_seconds, row_cpu, flags, sources,    row) {
    row = sprintf("%-42s %3d %4s  %-8s %s", name, row_seconds, row_cpu, flags, sources)
    sub(/ +$/, "", row)
    print row
}

# Tests without a row belong to the gate, which is the first section.
function print_new_rows(    i, name, kind) {
    for (i = 1; i <= n_names; i++) {
        name = names[i]
        kind = substr(name, 1, index(name, "/"))
        if (!(name in has_row) && (kind "*") in has_row && seconds[name] >= own_row_from)
            print_row(name, seconds[name], cpu[name], "", "")
    }
}

FILENAME == ARGV[1] {
    if (!($1 in cpu)) names[++n_names] = $1
    if (!($1 in seconds) || $2 < seconds[$1]) seconds[$1] = at_least_one($2)
    if ($1 !~ /^prepare\// || $3 > cpu[$1]) cpu[$1] = at_least_one($3)
    next
}

{
    lines[++n_lines] = $0
    has_row[$1] = 1
}

END {
    for (line = 1; line <= n_lines; line++) {
        $0 = lines[line]
        if ($1 == "[gate]") is_in_gate = 1
        if (is_in_gate && NF == 0) {
            print_new_rows()
            is_in_gate = 0
        }
        if (!($1 in cpu) || ($1 ~ /^prepare\// && $3 != "-" && $3 > cpu[$1])) {
            print
            continue
        }
        row_seconds = $2
        if ($1 !~ /^prepare\// && seconds[$1] < $2) row_seconds = seconds[$1]
        sources = ""
        for (i = 5; i <= NF; i++) sources = sources " " $i
        print_row($1, row_seconds, cpu[$1], $4, substr(sources, 2))
    }
    if (is_in_gate) print_new_rows()
}
