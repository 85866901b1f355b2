# Single hosts that were set up by the pages of the last release, and are upgraded. tests/installed/run sources this.
# shellcheck shell=bash disable=SC2154,SC2034,SC2016 # The sourcing script shares variables, and hosts expand their own.

# Until this tree has a version of its own, the names of both packages are the same.
install_last_release() { # number of the host
    boot "$1"
    within 120 has_booted "$1" && cp "${released:-$package}" "$work/$1/root/root/released.deb" &&
        at "$1" 'apt install ./released.deb curl rclone'
}

# What apt has printed stays in the host's file `said`.
upgrade() { at "$1" "apt install --reinstall ./${package##*/} >said 2>&1; code=\$?; cat said; exit \$code"; } # number

# --- a provider and its leaver -----------------------------------------------------------------------

scim() { # number of the host, path, further arguments of curl…
    token=$customer ask "$1" "/directories/acme/scim/v2$2" "${@:3}"
}

# Into `person` the id of a new user. It has no external ID, which the last release's default did not demand.
provision() { # number of the host, name
    person=$(scim "$1" /Users -d "{\"schemas\":[\"urn:ietf:params:scim:schemas:core:2.0:User\"],
        \"userName\":\"$2@example.org\",\"active\":true}" | jq -er .id)
}

deactivate() { # number of the host
    scim "$1" "/Users/$person" -X PATCH -d '{"schemas":["urn:ietf:params:scim:api:messages:2.0:PatchOp"],
        "Operations":[{"op":"replace","path":"active","value":false}]}' &&
        scim "$1" "/Users/$person" | jq -e '.active == false'
}

# --- a host without tokens, whose backups reach the bucket unencrypted -------------------------------

# Debian's nginx is the proxy, and a folder stands for the bucket.
set_up_by_script() { # number of the host
    expect 'a host gets the last release' install_last_release "$1"
    echo "server { listen 10.0.0.$1:8080; location / { proxy_pass http://127.0.0.1:8080; } }" \
        >"$work/$1/root/etc/nginx/conf.d/proxy.conf"
    expect 'a script sets it up behind a proxy, with a bucket' at "$1" 'rollcallctl setup --http 127.0.0.1:8080 &&
        install -d -o rollcall /bucket && echo RCLONE_CONFIG_VAULT_TYPE=local >/etc/rollcall/backup-copy.env &&
        printf "ROLLCALL_BACKUP_%s\n" DIR=/var/backups/rollcall REMOTE=vault:/bucket >>/etc/rollcall/rollcall.conf &&
        systemctl enable --now rollcall.target && systemctl restart nginx'
    expect 'it serves everybody' within 30 curl -sf "http://10.0.0.$1:8080/users"
    expect 'a provider provisions a user' eval "add_customer $1 acme && provision $1 ann"
    expect 'a plain backup reaches the bucket' within 90 at "$1" 'ls /bucket/rollcall/*.backup'
}

# A start only joins a run of the timer that is still active, with its old settings. So a second start follows.
take_backup_now() { # number of the host
    at "$1" 'systemctl start rollcall-backup; rm -f /var/lib/rollcall/wal/backed-up; sleep 1; systemctl start rollcall-backup'
}

take_the_steps() { # number of the host
    expect 'the operator creates a token' at "$1" 'rollcallctl setup --token >token && systemctl restart rollcall-app'
    token=$(at "$1" 'grep -om1 "rc_[A-Za-z0-9_-]*$" token')
    expect 'and encrypts the backups' at "$1" 'age-keygen -o backup.key &&
        echo ROLLCALL_BACKUP_RECIPIENTS=$(age-keygen -y backup.key) >>/etc/rollcall/rollcall.conf &&
        systemctl restart rollcall-node'
}

is_in_order() { # number of the host
    expect 'programs are served with the token' within 30 enrol "$1" Later
    expect 'and not without' eval "curl -si http://10.0.0.$1:8080/users | grep '^HTTP/1.1 401'"
    expect 'the provider provisions and deactivates a user' eval "provision $1 bob && deactivate $1"
    take_backup_now "$1" >/dev/null 2>&1
    expect 'an encrypted backup reaches the bucket' within 90 at "$1" 'ls /bucket/rollcall/*.age'
    expect 'the settings pass their check' at "$1" 'rollcallctl setup --check'
}

host_takes_the_steps() {
    local token customer person
    set_up_by_script 6
    take_the_steps 6
    expect 'it serves with them' within 30 enrol 6 Early
    start_clients 6
    expect 'the package is upgraded' upgrade 6
    expect 'no request failed meanwhile' stop_clients
    expect 'it had nothing to warn of' at 6 '! grep "^rollcall\(ctl\)\?: " said'
    expect 'the provider deactivates a leaver' within 30 deactivate 6
    is_in_order 6
}

host_skips_the_steps() {
    local token customer person
    set_up_by_script 7
    expect 'the package is upgraded without any step' upgrade 7
    expect 'which names both remedies' at 7 'grep "setup --token" said && grep ROLLCALL_BACKUP_RECIPIENTS said'
    expect 'the provider still deactivates a leaver' within 30 deactivate 7
    expect 'a request without a token is refused, and told the remedy' \
        eval 'curl -si http://10.0.0.7:8080/users | tee "$work/answer" | grep "^HTTP/1.1 401" && grep "setup --token" "$work/answer"'
    expect 'the doctor names both' at 7 '! rollcallctl doctor >said 2>&1; cat said &&
        grep "setup --token" said && grep ROLLCALL_BACKUP_RECIPIENTS said'
    at 7 'rm -r /bucket/* /var/backups/rollcall/*.backup'
    take_backup_now 7 >/dev/null 2>&1
    expect 'backups go on, but no plain one is copied' within 30 at 7 'ls /var/backups/rollcall/*.backup &&
        ! systemctl start rollcall-backup-copy && ! find /bucket -name "*.backup" | grep .'
    expect 'after a restart of everything the provider is served' \
        eval 'at 7 "systemctl restart rollcall.target" && within 30 provision 7 cy'
    take_the_steps 7
    is_in_order 7
}

# --- a host with tokens, and no backups --------------------------------------------------------------

# Debian's nginx has port 80.
upgrade_spares_an_nginx_that_could_not_start() { # number of the host
    local before
    before=$(main_pid "$1" nginx)
    at "$1" 'echo ROLLCALL_HTTP=0.0.0.0:80 >>/etc/rollcall/rollcall.conf'
    expect 'an upgrade meets a port that another program has' upgrade "$1"
    expect 'and prints that' at "$1" 'grep "0.0.0.0:80 is taken" said && grep "systemctl restart rollcall-nginx" said'
    expect 'nginx serves as before' eval "[ $(main_pid "$1" nginx) = $before ] && within 30 has $1 Early"
    expect 'the setting is corrected' at "$1" 'sed -i "\$d" /etc/rollcall/rollcall.conf && systemctl reload rollcall-nginx'
}

# An empty file system over the data stands for a disk that is not mounted.
data_is_missing() { # number of the host
    expect 'without its data the node refuses to start, and names the restore' at "$1" 'systemctl stop rollcall.target "rollcall*" &&
        mount -t tmpfs empty /var/lib/rollcall && ! systemctl start rollcall-node &&
        journalctl --sync && journalctl -u rollcall-node | grep "rollcallctl restore"'
    expect 'it stays down, and so does Redis' within 10 at "$1" 'systemctl is-failed rollcall-node &&
        [ "$(systemctl is-active rollcall-redis)" = inactive ]'
    expect 'with the data it starts' at "$1" 'umount --lazy /var/lib/rollcall && systemctl start rollcall.target'
    expect 'and has its users' within 30 has "$1" Early
}

starts_empty_on_purpose() { # number of the host
    expect 'the data is lost for good' at "$1" 'systemctl stop rollcall.target "rollcall*" &&
        rm -r /var/lib/rollcall && ! systemctl start rollcall-node'
    expect 'the command of the message lets it start empty' at "$1" 'journalctl --sync &&
        $(journalctl -o cat -u rollcall-node | sed -n "s/^To start empty on purpose.*: //p" | tail -n 1) &&
        systemctl start rollcall.target'
    expect 'and it serves' within 30 enrol "$1" Anew
}

released_host_is_upgraded() {
    local token
    expect 'a single host gets the last release' install_last_release 5
    expect 'and runs it' at 5 'rollcallctl setup --hosts 10.0.0.5 --http 10.0.0.5:8080 >said 2>&1 &&
        systemctl enable --now rollcall.target'
    token=$(at 5 'grep -om1 "rc_[A-Za-z0-9_-]*$" said')
    expect 'and answers' within 30 enrol 5 Early
    at 5 'echo ROLLCALL_HTTP=0.0.0.0:8080 >>/etc/rollcall/rollcall.conf' # No reload can apply this.
    expect 'a rule file that the package lacks stops the upgrade' at 5 "mkdir -p /etc/prometheus &&
        echo 'rule_files: [/usr/share/rollcall/deploy/alerts.yml]' >/etc/prometheus/prometheus.yml &&
        ! apt install --reinstall ./${package##*/} >said 2>&1 && grep 'write /usr/share/rollcall/deploy/monitoring/alerts.yml' said"
    expect 'which is finished as the message says' at 5 'rm -r /etc/prometheus && dpkg --configure rollcall &&
        ! ls -l /proc/[0-9]*/exe 2>/dev/null | grep "rollcall.*deleted"'
    expect 'nginx was restarted for its new address' within 30 status_is 200 5 /readyz
    expect 'the sender and the timer of backups run' at 5 'systemctl is-active rollcall-sender && systemctl is-active rollcall-backup.timer'
    expect 'and the users are there' within 30 has 5 Early
    expect 'a backup is taken without any setting' within 90 at 5 'rollcallctl check /var/lib/rollcall/backups/*.backup'
    data_is_missing 5
    upgrade_spares_an_nginx_that_could_not_start 5
    expect 'a customer sends files to it' sends_files 5 fir
    expect 'its workers are confined too' workers_are_confined 5
    webhook_is_delivered 5
    domain_is_verified 5
    google_is_read 5
    starts_empty_on_purpose 5
    ldap_is_read 5
}
