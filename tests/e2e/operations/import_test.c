/*
 * rollcallctl import and export: what spreadsheets and programs write, through kills of the import,
 * of the node that it speaks to, and of the leader; nobody twice, nobody lost.
 */
#include "tests/e2e/operator.h"

#include <criterion/criterion.h>
#include <stdio.h>
#include <stdlib.h>

/* At node 1. In shell: how many users there are; until there are more than $1. */
#define IMPORT CTL "import --socket $N/raft.sock "
#define USERS                                                                      \
    "users() { " CTL                                                               \
    "status --socket $N/raft.sock | sed -n 's/.* users=\\([0-9]*\\).*/\\1/p'; }; " \
    "beyond() { until [ \"$(users)\" -gt $1 ]; do sleep 0.01; done; }; "

#define EACH_ONCE                                                                           \
    "curl -s localhost:$((P + 1))/users -H 'Accept: application/x-ndjson' | jq -r .name | " \
    "sort >$D/names; sort -u $D/names | wc -l; wc -l <$D/names; "

Test(import, that_is_killed_again_and_again_brings_everybody_once, .timeout = 300,
     .description = "slow")
{
    struct stack stack = stack_start();
    operator_does(&stack, 0, "killed\nkilled\nkilled\n",
                  USERS "seq 60000 | sed 's/.*/{\"name\":\"u&\"}/' >$D/all; "
                        "for I in 1 20000 40000; do " IMPORT "$D/all & beyond $I; "
                        "kill -9 $!; wait $! || echo killed; done 2>/dev/null");
    operator_does(&stack, 0, nullptr,
                  IMPORT "$D/all 2>&-"); /* no file gets its number, and its lines */
    operator_does(&stack, 0, "refused=0", IMPORT "$D/all");
    operator_does(&stack, 0, "60000\n60000\n", EACH_ONCE);
    operator_does(&stack, 0, "\"created\":", IMPORT "$D/all --json");
    operator_does(&stack, 0, "60000\n60000\n", EACH_ONCE);
    /* A line more makes it another file, of which most would come twice. */
    operator_does(&stack, 1, "it differs from the file that FILE.import says",
                  "echo '{\"name\":\"Eve\"}' >>$D/all; " IMPORT "$D/all");
    stack_stop(&stack);
}

/* It notes how far it is when it has read 16384 lines more: here, before the first is sent. */
Test(import, that_is_killed_with_lines_under_way_sends_them_again, .timeout = 120,
     .description = "slow")
{
    struct stack stack = stack_start();
    operator_does(&stack, 0, "created=501",
                  "{ seq 500 | sed 's/.*/{\"name\":\"u&\"}/'; yes '' | head -n 16384; "
                  "echo '{\"name\":\"last\"}'; } >$D/all; "
                  "strace -qq -o /dev/null -e inject=fdatasync:signal=KILL:when=2 " IMPORT
                  "$D/all; " IMPORT "$D/all");
    stack_stop(&stack);
}

Test(import, goes_on_when_nodes_are_killed_under_it, .timeout = 300, .description = "slow")
{
    struct stack stack = stack_start_nodes(3);
    operator_does(&stack, 0, "refused=0",
                  USERS "seq 40000 | sed 's/.*/u&/; 1i name' >$D/all.csv; " IMPORT
                        "$D/all.csv & beyond 5000; "
                        "kill -9 $(cat $N/raft.pid) $(cat $D/node-2/raft.pid); "
                        "$ROOT/deploy/local up --nodes 3 --dir $D --port $P >/dev/null; wait $!");
    operator_does(&stack, 0, "40000\n40000\n", EACH_ONCE);
    /* A node alone may lack entries, and so does not know which keys are forgotten. */
    operator_does(&stack, 1, "the node is not ready yet",
                  "kill -9 $(cat $D/node-2/raft.pid $D/node-3/raft.pid); "
                  "until " CTL "status --socket $N/raft.sock | grep -q ready=0; do sleep 0.05; "
                  "done; " IMPORT "$D/all.csv");
    stack_stop(&stack);
}

Test(import, takes_no_more_from_standard_input_than_keys_are_remembered, .timeout = 120,
     .description = "slow")
{
    struct stack stack = stack_start();
    operator_does(&stack, 0, "already=1",
                  "for I in 1 2; do echo '{\"name\":\"Ann\"}' | " IMPORT "-; done");
    operator_does(&stack, 1, "there are too many lines for standard input",
                  "yes '{}' | head -n 1000000 | " IMPORT "-");
    stack_stop(&stack);
}

Test(import, refuses_lines_into_a_file_that_can_be_imported_once_put_right, .timeout = 120,
     .description = "slow")
{
    struct stack stack = stack_start();
    operator_does(
        &stack, 3, "created=2 already=0 refused=2",
        "printf 'Name;Email\\r\\nAnn;a@b.c\\r\\nEve;A@B.C\\r\\n\"B\"\"o\\nb\";\\r\\nC;c\\r\\n' "
        ">$D/sheet.csv; " IMPORT "$D/sheet.csv");
    operator_does(&stack, 0, "3;\"email: user 1 has it\";Eve;A@B.C\r\n",
                  "cat $D/sheet.csv.refused");
    operator_does(&stack, 0, "created=2 already=0 refused=0",
                  "sed -i 's/A@B.C/e@b.c/; s/;c\\r/;c@d\\r/' $D/sheet.csv.refused; " IMPORT
                  "$D/sheet.csv.refused");
    /* A stray quote takes in the lines behind it: they are lines again when it is taken away. */
    operator_does(
        &stack, 3, "refused=2",
        "printf 'name,email,id\\nIna,ina@x.org,1\\n\"Cia,cia@x.org,2\\nDana,d@x.org,3\\n' "
        ">$D/torn.csv; " IMPORT "$D/torn.csv");
    operator_does(&stack, 0, "created=2 already=0 refused=0",
                  "sed -i 's/\"Cia/Cia/' $D/torn.csv.refused; " IMPORT "$D/torn.csv.refused");
    operator_does(&stack, 0, "\"name\":\"Dana\",\"email\":\"d@x.org\"",
                  "curl -s localhost:$P/users?name=Dana");
    /* Refused again, a line has its newest reason alone. */
    operator_does(&stack, 3, "line;reason;Name;Email\r\n2;\"email: user 1 has it\";X;a@b.c\r\n",
                  "printf 'line;reason;Name;Email\\r\\n7;\"a;b\";X;a@b.c\\r\\n' | " IMPORT "-");
    operator_does(
        &stack, 3,
        "{\"line\":1,\"reason\":\"email: user 1 has it\",\"name\":\"X\",\"email\":\"a@b.c\"}\n",
        "echo '{\"line\":7,\"reason\":\"a\", \"name\":\"X\", \"email\":\"a@b.c\"}' | " IMPORT "-");
    operator_does(&stack, 1, "line 2 is not UTF-8",
                  "printf '{\"name\":\"A\"}\\n{\"name\":\"J\\374rg\"}\\n' | " IMPORT "-");
    /* Another import of the same file is one, when somebody wants it. */
    operator_does(&stack, 3, "created=1 already=0 refused=3",
                  "rm $D/sheet.csv.import; " IMPORT "$D/sheet.csv");
    /* What is exported is taken by another cluster, and comes out as it was. */
    operator_does(&stack, 0, "",
                  CTL "export $D/1.csv --csv --socket $N/raft.sock && "
                      "curl -s localhost:$P/users -H 'Accept: text/csv' | "
                      "sed '1s/\r$/,active&/; 1!s/\r$/,true&/' | cmp - $D/1.csv");
    struct stack other = stack_start();
    setenv("FROM", stack.dir, 1);
    operator_does(&other, 0, "",
                  CTL "import $FROM/1.csv --socket $N/raft.sock && " CTL
                      "export - --csv --socket $N/raft.sock | cmp - $FROM/1.csv");
    stack_stop(&other);
    stack_stop(&stack);
}

Test(import, predicts_its_result_and_takes_a_corrected_file, .timeout = 120)
{
    struct stack stack = stack_start();
    operator_does(&stack, 3, "created=0 already=0 refused=1",
                  "printf 'name,email\\nMira,mira\\n' >$D/a.csv; " IMPORT "$D/a.csv");
    operator_does(&stack, 0, "created=1 already=0 refused=0",
                  "sed -i 's/mira/m@x.org/' $D/a.csv; " IMPORT "$D/a.csv");
    operator_does(&stack, 0, "it was imported before", IMPORT "$D/a.csv --dry-run");
    operator_does(
        &stack, 3, "3,\"email: line 2 has it\",B,T@x.org\r\n4,\"email: user 1 has it\",'=C",
        "printf 'Wer,Post\\nJ\\366rg,t@x.org\\nB,T@x.org\\n=C,M@x.org\\n' >$D/b.csv; " IMPORT
        "$D/b.csv --dry-run --encoding windows-1252 --columns name=Wer,email=Post");
    operator_does(&stack, 3, "created=1 already=0 refused=2",
                  IMPORT "$D/b.csv --encoding windows-1252 --columns name=Wer,email=Post");
    operator_does(&stack, 0, "\xef\xbb\xbfline,reason,Wer,Post\r\n", "cat $D/b.csv.refused");
    operator_does(&stack, 0, "J\xc3\xb6rg", "curl -s localhost:$P/users/2");
    operator_does(&stack, 0, "did not look for emails",
                  "echo name | " CTL "import - --dry-run --socket $D/none.sock");
    operator_does(&stack, 1, "line 2 is far longer than 65536 bytes",
                  "{ echo name; head -c 100M /dev/zero | tr '\\0' x; } | " IMPORT "-");
    operator_does(&stack, 1, "it is compressed with gzip", "gzip <$D/a.csv | " IMPORT "-");
    stack_stop(&stack);
}

/* All rows of this array stand in one line, so their line number cannot be their key. */
Test(import, of_a_json_array_that_is_killed_brings_everybody_once, .timeout = 120,
     .description = "slow")
{
    struct stack stack = stack_start();
    operator_does(&stack, 0, "refused=0",
                  "seq 20000 | jq -cs '{users: map({name: tostring})}' >$D/all; "
                  "strace -qq -o /dev/null -e inject=fdatasync:signal=KILL:when=2 " IMPORT
                  "$D/all; " IMPORT "$D/all");
    operator_does(&stack, 0, "20000\n20000\n", EACH_ONCE);
    stack_stop(&stack);
}

Test(import, of_an_export_gives_the_same_users_in_every_format, .timeout = 120)
{
    struct stack stack = stack_start();
    operator_does(
        &stack, 0, "created=21 already=0 refused=0",
        "jq -nc '([\"\", \" \", \" a \", \"=1+1\", \"\\u0027=1\", \"\\u0027\", \"\\u0027t\", "
        "\"-\", "
        "\"\\t@\", \"a\\r\\nb\\r\", \"\\\"a\\\" b\", \"a;b@c.d\", \"b@c.d\", \"name\", \"Total\", "
        "\"sep=;\", \"\\ufeffa\\u00a0\", \"\\u001a\", \"a\\u0000b\", \"# a\"][] | {name: .}), "
        "{name: \"e\", email: \"=e@x.org\"}' >$D/0; " IMPORT "$D/0");
    operator_does(
        &stack, 0, "same\nsame\nsame\nsame\nsame\n",
        "export ROLLCALL_SOCKET=$N/raft.sock; "
        "again() { " CTL "import $D/$1 $2 2>/dev/null && " CTL "export - 2>/dev/null | "
        "jq -c 'del(.id)' | cmp - $D/0 && echo same; }; "
        "empty() { curl -s localhost:$P/users | jq \".[] | \\\"localhost:$P/users/\\(.id)\\\"\" | "
        "xargs curl -s -X DELETE >/dev/null; }; "
        "{ " CTL "export $D/1; " CTL "export $D/2 --csv; " CTL "export $D/3 --csv --bom; " CTL
        "export $D/4 --csv --exact; } 2>/dev/null; curl -s localhost:$P/users >$D/5; "
        "for F in 1 2 3 '4 --exact' 5; do empty; again $F; done");
    stack_stop(&stack);
}

#define AT_NODE_1  "export ROLLCALL_SOCKET=$N/raft.sock; "
#define ENTERPRISE "urn:ietf:params:scim:schemas:extension:enterprise:2.0:User"
/* In shell: the resources of a file, with names in the place of ids. */
#define BY_NAMES                                                                          \
    "by_names() { jq -cs --arg e " ENTERPRISE " '(map({key: .id, value: (.userName // "   \
    ".displayName)}) | from_entries) as $n | .[] | del(.id, .meta, .schemas, .active) | " \
    "if .members then .members |= (map($n[.value]) | sort) else . end | "                 \
    "if .[$e] then .[$e].manager.value |= $n[.] else . end' $1 | sort; }; "

/* The first kill leaves lines under way. The second comes when only the links are missing. */
Test(import, of_scim_resources_that_is_killed_keeps_members_and_managers, .timeout = 180,
     .description = "slow")
{
    struct stack stack = stack_start();
    operator_does(
        &stack, 0, "killed\nkilled\n",
        AT_NODE_1 CTL
        "directory add acme >/dev/null 2>&1; jq -nc '"
        "{id: \"all\", displayName: \"All\", members: [{value: (\"few\", (range(17000) | "
        "tostring))}]}, (range(17000) | {id: tostring, userName: \"u\\(.)\"} + if . % 999 > 0 "
        "then {} else {\"" ENTERPRISE "\": {manager: {value: \"\\(16999 - .)\"}, division: "
        "\"a/b\"}, \"urn:x:y\": {z: [1.5]}} end), "
        "{id: \"few\", displayName: \"Few\", members: [{value: \"7\"}]}' >$D/0; "
        "for W in 4 2; do strace -qq -o /dev/null -e inject=fdatasync:signal=KILL:when=$W " CTL
        "import $D/0 || echo killed; done 2>/dev/null");
    operator_does(&stack, 0, "refused=0", IMPORT "$D/0");
    operator_does(&stack, 0, "users=17000 groups=2",
                  AT_NODE_1 BY_NAMES CTL "export $D/1 --scim && by_names $D/0 >$D/names && "
                                         "by_names $D/1 | cmp - $D/names");
    operator_does(&stack, 0, "created=17002",
                  AT_NODE_1 CTL "import $D/1 --directory acme && sed 's/,\"meta\":{[^}]*}//' $D/1 "
                                ">$D/2 && " CTL "export - --scim --directory acme | "
                                "sed 's/,\"meta\":{[^}]*}//' | cmp - $D/2");
    stack_stop(&stack);
}

Test(import, gives_attributes_and_links_nobody_to_a_stranger, .timeout = 120, .description = "slow")
{
    struct stack stack = stack_start();
    operator_does(&stack, 0, "",
                  "printf 'name,email,login,status\\nAnn,a@x.org,ann,\\nBob,b@x.org,,Suspended\\n"
                  "Cy,,,blocked\\nDi,A@x.org,di,\\nEd,,ANN,\\n' >$D/a.csv");
    operator_does(&stack, 3, "line 2 has it\",Di,A@x.org,di,\r\n6,\"userName: line 2 has it\",Ed",
                  IMPORT "$D/a.csv --dry-run");
    operator_does(&stack, 3, "user 1 has it\",Di,A@x.org,di,\r\n6,\"userName: user 1 has it\",Ed",
                  IMPORT "- <$D/a.csv");
    operator_does(&stack, 0, "ann true\nb@x.org false\nuser-3 false\n",
                  AT_NODE_1 CTL "export - --scim | jq -r '\"\\(.userName) \\(.active)\"'");
    operator_does(&stack, 0, "{\"id\":2,\"name\":\"Bob\",\"email\":\"b@x.org\",\"active\":false}",
                  AT_NODE_1 CTL "directory add acme >/dev/null; " CTL "export - | " CTL
                                "import - --directory acme && " CTL "export - --directory acme");

    operator_does(&stack, 3, "\"reason\":\"userName: user 1 has it\"",
                  "jq -nc '{id: \"1\", userName: \"ann\"}, {id: \"9\", userName: \"user-9\", "
                  "\"" ENTERPRISE "\": {manager: {value: \"2\"}}}, {displayName: \"g\", "
                  "members: [{value: (\"1\", \"2\", \"9\")}]}' >$D/b; " IMPORT "$D/b --dry-run");
    operator_does(&stack, 3, "event=import_links_dropped line=3 links=2 first=1", IMPORT "$D/b");
    operator_does(&stack, 0,
                  "{\"id\":\"9\",\"userName\":\"user-9\",\"active\":true}\n{\"id\":\"g1\","
                  "\"displayName\":\"g\",\"members\":[{\"value\":\"9\",\"type\":\"User\"}]}\n",
                  AT_NODE_1 CTL "export - --scim | jq -c 'del(.schemas, .meta)'");
    operator_does(&stack, 0, "created=1 already=0 refused=0",
                  "echo '{\"id\":\"4\",\"userName\":\"user-4\"}' | " IMPORT "- --dry-run");
    stack_stop(&stack);
}

/* In shell: import into the directory acme, query all its resources, list their ids and the members
 * of its groups, and create it anew. */
#define MOVING                                                                                   \
    AT_NODE_1 "cd $D; "                                                                          \
              "into() { " CTL "import --directory acme \"$@\"; }; "                              \
              "all() { " CTL "export - --scim --directory acme 2>/dev/null | jq -rs \"$1\"; }; " \
              "ids() { all 'map(\"\\(.id)=\\(.userName // .displayName)\") | join(\" \")'; }; "  \
              "groups() { all '(map({key: .id, value: .userName}) | from_entries) as $n | "      \
              "map(select(.userName | not) | \"\\(.displayName):\\([$n[.members[]?.value]] | "   \
              "sort | join(\",\"))\") | join(\" \")'; }; "                                       \
              "anew() { { " CTL "directory remove acme; " CTL                                    \
              "directory add acme; } >/dev/null 2>&1; }; "

static void put_file(const struct stack *stack, const char *name, const char *text)
{
    char path[4096];
    snprintf(path, sizeof(path), "%s/%s", stack->dir, name);
    FILE *file = fopen(path, "w");
    cr_assert(file != nullptr);
    for (; *text != '\0'; text++)
        fputc(*text == '\'' ? '"' : *text, file);
    cr_assert(fclose(file) == 0);
}

Test(import, leaves_each_old_id_with_its_resource_or_with_none, .timeout = 120,
     .description = "slow")
{
    struct stack stack = stack_start();
    put_file(
        &stack, "users",
        "{'totalResults':7,'Resources':[{'id':'a-b','userName':'eve'},{'id':'5','userName':'cyd'},"
        "{'id':2,'userName':'ann'},{'id':'3','userName':'bob'},{'id':'40','userName':'ANN'},"
        "{'id':'9007199254740991','userName':'max'},{'id':'50','userName':'x','n':1e999}]}");
    put_file(&stack, "groups",
             "{'id':'2','displayName':'Ops','members':[{'value':'2'}]}\n"
             "{'id':'g7','displayName':'Sales','externalId':'s1','members':['a-b','3']}\n"
             "{'id':'g2','displayName':'Sales','externalId':'s2','members':[]}\n");
    operator_does(&stack, 3, "groups created=3 already=0 refused=0",
                  MOVING "anew; into users groups --dry-run");
    operator_does(&stack, 3, "users created=5 already=0 refused=2", MOVING "into users groups");
    operator_does(
        &stack, 0,
        "2=ann 3=bob 5=cyd 51=eve 52=max g2=Sales g7=Sales g8=Ops\nSales: Sales:bob,eve Ops:ann\n"
        "old,new,type\na-b,51,User\n5,5,User\n2,2,User\n3,3,User\n9007199254740991,52,User\n"
        "old,new,type\n2,g8,Group\ng7,g7,Group\ng2,g2,Group\n",
        MOVING "ids; groups; cat users.ids groups.ids");
    /* The directory's successor gives none of these ids again. A plain export keeps its ids too. */
    put_file(&stack, "plain.csv", "id,name\n3,di\n70,ed\n60,fi\n60,gus\n");
    operator_does(&stack, 0, "event=import_ids_changed file=plain.csv ids=3",
                  MOVING "anew; into plain.csv");
    operator_does(&stack, 0, "70=user-70 71=user-71 72=user-72 73=user-73\n70,70,User",
                  MOVING "ids; grep ^70 plain.csv.ids");
    operator_does(
        &stack, 0, "4503599627370495=top 4503599627370496=next\n",
        MOVING "echo '{\"id\":\"4503599627370495\",\"userName\":\"top\"} {\"userName\":\"next\"}' "
               "| into - && " CTL "backup saved && " CTL "check saved && ids");
    stack_stop(&stack);
}

/* The first kill comes when the ids are reserved, but the journal does not say so yet. */
Test(import, that_is_killed_beside_a_provider_keeps_its_ids, .timeout = 120, .description = "slow")
{
    struct stack stack = stack_start();
    operator_does(
        &stack, 0, "killed\n{\"id\":301,",
        AT_NODE_1
        "seq 300 -1 1 | jq -c '{id: tostring, userName: \"u\\(.)\"}' >$D/0; "
        "strace -qq -o /dev/null -e inject=pwrite64:signal=KILL:error=EIO:when=3 " CTL
        "import $D/0 2>/dev/null || echo killed; "
        "curl -s localhost:$P/users -H 'Content-Type: application/json' -d '{\"name\":\"new\"}'");
    operator_does(&stack, 0, "created=300", IMPORT "$D/0");
    operator_does(&stack, 0, "[300]\n",
                  AT_NODE_1 CTL
                  "export - --scim | jq -cs '[map(select(.userName == \"u\" + .id)) | length]'");
    stack_stop(&stack);
}

Test(import, loses_no_membership_silently, .timeout = 120, .description = "slow")
{
    struct stack stack = stack_start();
    put_file(&stack, "groups",
             "{'totalResults':1,'Resources':[{'id':'G1','displayName':'Ops','members':"
             "[{'value':'u1','display':'ann'},{'value':'u2'}]}]}");
    put_file(&stack, "users",
             "{'totalResults':250,'Resources':[{'id':'u1','userName':'ann'},"
             "{'id':'u3','userName':'cyd','groups':[{'value':'G1'}]}]}");
    put_file(&stack, "more", "{'id':'u2','userName':'bob'}");
    operator_does(&stack, 1, "all members of the group would be lost", MOVING "anew; into groups");
    operator_does(&stack, 3, "only 2 of 250 users", MOVING "into users");
    operator_does(&stack, 3, "line=1 links=1 first=u2 file=groups", MOVING "into users groups");
    operator_does(&stack, 0, "\nOps:ann,bob,cyd\n", MOVING "into users groups more && groups");
    /* Without their journal the users are refused, and so is a group that has no others. */
    operator_does(&stack, 3, "all members of the group would be lost",
                  MOVING "sed 's/Ops/Dev/' groups | cat users - | into -");
    put_file(&stack, "a.csv",
             "username,email,first name,last name,groups\n"
             "di,di@example.org,Di,Lee,Admins|ops\ned,ed@example.org,Ed,Ray,Ops\n");
    operator_does(&stack, 0, "\nOps:ann,bob,cyd,di,ed Admins:di\n", MOVING "into a.csv && groups");
    stack_stop(&stack);
}

Test(import, says_what_its_files_lack, .timeout = 120)
{
    static const char *const cursors[] = {"'list_metadata':{'after':'u'}",
                                          "'@odata.nextLink':'u'",
                                          "'nextPageToken':'u'",
                                          "'has_more':true",
                                          "'_links':{'next':{'href':'u'}}",
                                          "'details':{'totalResult':'2'}"};
    struct stack stack = stack_start();
    put_file(&stack, "last", "{'cursor':'v','has_more':false,'data':[{'name':'b'}]}");
    put_file(&stack, "groups",
             "{'data':[{'object':'directory_group','id':'G','idp_id':'x1','name':'Ops'}]}");
    operator_does(&stack, 0, "all groups are empty", MOVING "anew; into --dry-run last groups");
    for (size_t i = 0; i < sizeof(cursors) / sizeof(*cursors); i++) {
        char page[256];
        snprintf(page, sizeof(page),
                 "{%s,'data':[{'username':'a','groups':[{'id':'G','name':'Ops'},"
                 "{'id':'H','idp_id':'x2','name':'Dev'}]}]}",
                 cursors[i]);
        put_file(&stack, "first", page);
        operator_does(&stack, 0, "of all pages", MOVING "into --dry-run first groups");
        operator_does(&stack, 1, "0\n",
                      MOVING "into --dry-run first last groups 2>&1 | grep -c incomplete");
    }
    operator_does(&stack, 0, "\nOps:a Dev:a\nx1\nx2\n",
                  MOVING "into first last groups && groups && all '.[].externalId // empty'");
    operator_does(&stack, 3, "has lost its memberships",
                  MOVING "printf 'name,MemberOf\\nc,System.Object[]' | into -");
    stack_stop(&stack);
}

Test(import, takes_the_lists_of_other_directory_services, .timeout = 120, .description = "slow")
{
    struct stack stack = stack_start();
    put_file(
        &stack, "workos",
        "{'object':'list','data':[{'id':'directory_user_1','idp_id':'00u1','email':'a@x.org',"
        "'first_name':'A','last_name':'L','username':'a@x.org','state':'active','raw_attributes':{}"
        ","
        "'groups':[{'id':'directory_group_1','name':'Admins'}]},{'id':'directory_user_2',"
        "'idp_id':'00u2','email':'b@x.org','first_name':'B','last_name':'R','state':'inactive'}]}");
    put_file(
        &stack, "polis",
        "{'data':[{'id':'c-1','email':'c@x.org','first_name':'C','last_name':'L','active':true,"
        "'raw':{'userName':'c.l@corp.example','externalId':'00u3','active':true}},"
        "{'id':'d-1','email':'d@x.org','first_name':'D','last_name':'R','active':false,"
        "'raw':{'userName':'d.r@corp.example','externalId':'00u4','active':false}}]}");
    operator_does(&stack, 0,
                  "a@x.org 00u1 true\nb@x.org 00u2 false\nc.l@corp.example 00u3 true\n"
                  "d.r@corp.example 00u4 false\nAdmins:a@x.org\n",
                  MOVING "anew; into workos polis && all '.[] | select(.userName) | "
                         "\"\\(.userName) \\(.externalId) \\(.active)\"' && groups");
    operator_does(&stack, 1, "it is LDIF", "printf 'version: 1\\n\\ndn: uid=a\\n' | " IMPORT "-");
    operator_does(&stack, 3, "escape codes",
                  "printf 'username,name\\n\\033[32ma,A\\n' | " IMPORT "-");
    stack_stop(&stack);
}
