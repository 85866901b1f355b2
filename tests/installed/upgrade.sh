# A single host that was set up with the last release, and is upgraded. tests/installed/run sources this.
# shellcheck shell=bash disable=SC2154,SC2034,SC2016 # The sourcing script shares variables, and hosts expand their own.

# Until this tree has a version of its own, the names of both packages are the same.
install_last_release() { # number of the host
    boot "$1"
    within 120 has_booted "$1" && cp "${released:-$package}" "$work/$1/root/root/released.deb" &&
        at "$1" 'apt install ./released.deb curl rclone'
}

# What apt has printed stays in the host's file `said`.
upgrade() { at "$1" "apt install --reinstall ./${package##*/} >said 2>&1; code=\$?; cat said; exit \$code"; } # number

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
