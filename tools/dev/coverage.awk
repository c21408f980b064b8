# Reads lcov's format. Prints the share of reached lines for each folder, and writes the unreached
# lines and functions to files in `build`.
$1 == "SF" {
    close(file)
    file = substr($2, length(root) + 1)
    n_read = 0
    folder = (split(file, parts, "/") > 2) ? parts[1] "/" parts[2] : parts[1]
}

$1 == "FNDA" && $2 == 0 {
    print file ": " $NF >(build "/functions.txt")
}

$1 == "DA" {
    lines[folder]++
    reached[folder] += $3 > 0
    while (n_read < $2 && (getline text <file) > 0) {
        n_read++
    }
    if ($3 == 0) {
        print file ":" $2 ": " text >(build "/lines.txt")
    }
}

END {
    for (folder in lines) {
        printf "%-16s %6d of %6d lines, %.1f %%\n", folder, reached[folder], lines[folder],
            100 * reached[folder] / lines[folder]
    }
}
