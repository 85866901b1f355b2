# Customers' files under the package's units. tests/installed/run sources this.
# shellcheck shell=bash disable=SC2154,SC2016 # The sourcing script sets variables, and hosts expand their own.

# Into `customer` the token of a new directory.
add_customer() { # number of the host, name
    customer=$(at "$1" "rollcallctl directory add $2" | sed -n 's/^Token: *//p') && [ -n "$customer" ]
}

sends_files() { # number of the host, name of a new directory
    local customer
    add_customer "$@" && tests/installed/send_files.sh "http://10.0.0.$1:8080/directories/$2" "$customer"
}

# Runs a command as the workers' user, with their groups and mounts.
as_worker() { # number of the host, command
    at "$1" "pid=\$(systemctl show --value --property=MainPID rollcall-app) && nsenter --target \$pid --mount \
        setpriv --reuid rollcall-app --regid rollcall-app --groups \$(sed -n 's/^Groups:\s*//p' /proc/\$pid/status | xargs | tr ' ' ,) \
        sh -c '$2'"
}

workers_are_confined() { # number of the host
    as_worker "$1" '[ -w /run/rollcall-edge/front.sock ] && ! [ -x /etc/rollcall/tls ] && ! [ -x /var/log/rollcall ] &&
        ! [ -x /run/rollcall-edge/tmp ]'
}

# The first run of so many people lasts long enough to look at its reader.
begin_long_run() { # number of the host, name of a new directory
    local customer plan source=/directories/$2/source
    add_customer "$@" && { echo 'Employee ID,Full Name' && seq 100000 | sed 's/.*/&,Person No&/'; } >"$work/many.csv" &&
        plan=$(token=$customer ask "$1" "$source/preview" --max-time 120 --data-binary "@$work/many.csv" | jq -er .plan) || return 1
    token=$customer ask "$1" "$source/file?confirm=$plan" --max-time 120 -T "$work/many.csv" >/dev/null &
}

# Prints the pid of the reader among the processes of the workers' unit.
find_reader() { # number of the host
    at "$1" 'systemctl status --full rollcall-app | grep -oP "\d+(?= /usr/libexec/rollcall/rollcall-connector file )"'
}

reader_has_limits() { # number of the host
    local pid
    pid=$(find_reader "$1") && at "$1" "cd /proc/$pid && [ \$(cut -d' ' -f19 stat) -gt 0 ] &&
        [ \$(<oom_score_adj) -gt 0 ] && grep ' $((512 << 20)) ' limits"
}

reader_is_killed() { # number of the host
    local before pid
    before=$(main_pid "$1" app) && pid=$(find_reader "$1") && at "$1" "kill -KILL $pid" &&
        within 30 has_failed_run "$1" && [ "$(main_pid "$1" app)" = "$before" ]
}
has_failed_run() { ask "$1" /directories/oak/source | jq -e '.error and (.running | not)'; } # number of the host

files_are_sent() {
    expect 'a customer sends files' sends_files 1 fir
    expect 'nginx buffers them in memory' at 1 'cd /run/rollcall-edge && [ "$(stat -f -c %T tmp/files)" = tmpfs ] &&
        grep "client_body_temp_path $PWD/tmp/files;" large.conf'
    expect 'no salary is in a file or the journal' \
        at 1 '! grep -rl salary-0 /var/lib/rollcall /var/log && ! journalctl | grep salary-0'
    expect "the workers reach nginx' socket, but neither its keys nor its logs" workers_are_confined 1
    expect 'a long run begins' begin_long_run 1 oak
    expect 'it writes' within 60 eval 'ask 1 /directories/oak/users?limit=1 | grep Person'
    expect 'its reader has lowered its priority, and limited its memory' reader_has_limits 1
    expect 'a killed reader is a failed run, and the workers go on' reader_is_killed 1
    expect 'they would also outlive one that the kernel kills' \
        at 1 'systemctl show --property=OOMPolicy rollcall-app | grep =continue'
}
