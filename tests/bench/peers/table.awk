# Prints the tables of docs/reference/performance.md from the results, and writes the rates for plot.gnuplot to the file `plot`.

function median_of(key,    i, values) {
    for (i = 1; i <= rounds[key]; i++)
        values[i] = value[key, i]
    sorted(values, rounds[key])
    return median(values, rounds[key])
}

# Rounds to two significant digits, because runs differ in the second one.
function short(v) {
    v = sprintf("%.1e", v) + 0
    if (v >= 1e6)
        return sprintf("%d,%03d,000", v / 1e6, v % 1e6 / 1000)
    if (v >= 1000)
        return sprintf("%d,%03d", v / 1000, v % 1000)
    return sprintf(v < 1 ? "%.2f" : v < 10 ? "%.1f" : "%.0f", v)
}

# Prints the median of the rounds' ratios, because a quotient of rounded rates can lie outside their range.
function print_ratio(label, work, peer,    ours, theirs, n, i, each) {
    ours = "peers." work ".rollcall.rate"
    theirs = "peers." work "." peer ".rate"
    for (i = 1; i <= rounds[ours] && i <= rounds[theirs]; i++)
        if (value[theirs, i] > 0)
            each[++n] = value[ours, i] / value[theirs, i]
    if (n == 0)
        return
    sorted(each, n)
    printf "| %s | %s (%s to %s) |\n", label, short(median(each, n)), short(each[1]), short(each[n])
}

{ value[$1, ++rounds[$1]] = $2 }

END {
    peers = split("rollcall noop postgres etcd ldap scimmy", peer, " ")
    split("Rollcall|no-op worker|PostgreSQL|etcd|OpenLDAP|SCIMMY", name, "|")
    works = split("plain create read filter member scan sync", work, " ")
    split("create a plain user|create a SCIM user|read by id|filter by userName|add a member|scan with co|first sync", title, "|")
    print "| work | server | requests a second | p50, ms | p99, ms | processor, µs a request |"
    print "|---|---|--:|--:|--:|--:|"
    print "work\tRollcall\tno-op worker\tPostgreSQL\tetcd\tOpenLDAP\tSCIMMY" > plot
    for (w = 1; w <= works; w++) {
        rates = label = title[w]
        for (p = 1; p <= peers; p++) {
            key = "peers." work[w] "." peer[p] "."
            rates = rates "\t" (rounds[key "rate"] ? median_of(key "rate") : "NaN")
            if (!rounds[key "rate"])
                continue
            note = work[w] == "sync" ? sprintf(": %s users in %.0f s", short(median_of(key "items")), median_of(key "seconds")) : ""
            printf "| %s | %s%s | %s | %s | %s | %s |\n", label, name[p], note, short(median_of(key "rate")),
                short(median_of(key "p50_us") / 1000), short(median_of(key "p99_us") / 1000), short(median_of(key "cpu_us"))
            label = ""
        }
        if (work[w] != "scan")
            print rates > plot
    }
    print ""
    print "| server | what it does not do here |"
    print "|---|---|"
    print "| no-op worker | anything but HTTP: it answers a constant behind the same nginx |"
    print "| PostgreSQL | HTTP, SCIM, tokens, a change feed, remembered replies, failover; a read asks no quorum |"
    print "| etcd | SCIM, tokens, unique names, indexes and filters; it holds 10,000 users at first |"
    print "| OpenLDAP | HTTP, SCIM, replication, unique names; it syncs each write to one disk |"
    print "| SCIMMY | replication and durability: its store is in memory |"
    print "\nRatios carry over to another machine better than rates do:\n"
    print "| Rollcall's rate | median and range of the rounds' ratios |"
    print "|---|---|"
    print_ratio("plain user / PostgreSQL", "plain", "postgres")
    print_ratio("plain user / etcd", "plain", "etcd")
    print_ratio("plain user / no-op", "plain", "noop")
    print_ratio("read by id / PostgreSQL", "read", "postgres")
    print_ratio("SCIM user / PostgreSQL", "create", "postgres")
    print_ratio("SCIM user / SCIMMY", "create", "scimmy")
    print_ratio("scan / PostgreSQL", "scan", "postgres")
}
