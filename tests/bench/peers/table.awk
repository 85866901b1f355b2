# Prints the table of docs/reference/performance.md from the results, and writes the rates for plot.gnuplot to the file `plot`.

function of(key,    i, values) {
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
            rates = rates "\t" (rounds[key "rate"] ? of(key "rate") : "NaN")
            if (!rounds[key "rate"])
                continue
            note = work[w] == "sync" ? sprintf(": %s users in %.0f s", short(of(key "items")), of(key "seconds")) : ""
            printf "| %s | %s%s | %s | %s | %s | %s |\n", label, name[p], note, short(of(key "rate")),
                short(of(key "p50_us") / 1000), short(of(key "p99_us") / 1000), short(of(key "cpu_us"))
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
}
