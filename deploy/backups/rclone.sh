# Runs rclone, and hides the credentials of ROLLCALL_BACKUP_REMOTE in its messages. rclone quotes the whole remote when
# it cannot open it, including the options of a connection string such as :s3,secret_access_key=…:bucket.
# shellcheck shell=bash

value=${ROLLCALL_BACKUP_REMOTE-}
case $value in
*,*=*) secret=${value#*,} ;;
*:*@*) secret=${value#*:} ;;
*) exec rclone "$@" ;;
esac
read -rd '' secret <<<"${secret%[:@]*}"
[ -n "$secret" ] || exec rclone "$@"
escaped=${secret//\\/\\\\}
escaped=${escaped//\"/\\\"}

hide() {
    local line
    while IFS= read -r line || [ -n "$line" ]; do
        line=${line//"$escaped"/***}
        printf '%s\n' "${line//"$secret"/***}" >&2
    done
}

# rclone replaces this process, so that it gets the signal of a timeout.
exec rclone "$@" 2> >(hide)
