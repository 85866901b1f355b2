#!/bin/bash
# Previews and confirms a first file, and then sends an unattended one in which a person has left. The directory must be
# new. The files are larger than nginx' buffer in memory, and have a column of salaries, which begin with `salary-`.
#
#     tests/installed/send_files.sh URL-OF-THE-DIRECTORY TOKEN [OPTION OF CURL…]
set -euo pipefail
url=$1 options=(-H "Authorization: Bearer $2" "${@:3}")
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT

write_file() { # Kei's status
    echo 'Employee ID,Full Name,Work Email,Status,Salary'
    printf '%s,salary-%030000d\n' '1,Ines Abara,ines@fir.example,Active' 1 '2,Jo Brandt,jo@fir.example,Active' 2 \
        "3,Kei Chiba,kei@fir.example,$1" 3
}

# Prints the answer, which must meet the condition. curl repeats a request that has to wait for its turn.
ask() { # path, condition for jq, options of curl…
    curl -sS --max-time 120 --retry 30 --retry-delay 1 -o "$folder/answer" "${options[@]}" "${@:3}" "$url$1"
    jq -e "select($2)" "$folder/answer" || { echo "$1 does not meet $2: $(head -c 2000 "$folder/answer")" >&2 && exit 1; }
}

write_file Active >"$folder/first.csv"
write_file Terminated >"$folder/next.csv"
plan=$(ask '/source/preview?columns=end=' '.state == "preview" and .counts.join == 3' --data-binary "@$folder/first.csv" | jq -r .plan)
ask "/source/file?columns=end=&confirm=$plan" '.state == "done"' -T "$folder/first.csv" >/dev/null
ask /source/file '.state == "done" and .counts.leave == 1' -T "$folder/next.csv" >/dev/null
ask /scim/v2/Users '[.Resources[] | {(.externalId): .active}] | add == {"1": true, "2": true, "3": false}' >/dev/null
