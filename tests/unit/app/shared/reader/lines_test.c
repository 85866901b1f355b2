/* The users that import finds in files, and what it writes for the rows that it refuses. */
#include "app/ctl/import/refused.h"
#include "app/shared/reader/source.h"
#include "raft/directory/protocol/user_csv.h"

#include <criterion/criterion.h>
#include <criterion/new/assert.h>
#include <string.h>

static struct lines lines;

struct example {
    const char *text, *expected, *columns;
};

/* Returns "2:Ann/a@b.c 3!name": each row's line, and its texts or the start of its reason. */
static char *read_all(struct bytes text, const char *columns, const char *encoding)
{
    static char all[4096];
    struct source source = {.text = text};
    struct line line;
    struct user_texts texts;
    size_t len = 0;
    all[0] = '\0';
    bool good = source_decode(&source, encoding, all) &&
                lines_open(&lines, source.text, columns, false, all);
    while (good && lines_next(&lines, &line, &texts)) {
        len += (size_t)snprintf(all + len, sizeof(all) - len, "%s%u", len > 0 ? " " : "",
                                (unsigned)line.number);
        if (line.why[0] != '\0')
            len += (size_t)snprintf(all + len, sizeof(all) - len, "!%.6s", line.why);
        else
            len += (size_t)snprintf(all + len, sizeof(all) - len, ":%.*s/%.*s", (int)texts.name.len,
                                    (const char *)texts.name.at, (int)texts.email.len,
                                    (const char *)texts.email.at);
    }
    source_done(&source);
    return all;
}

static void expect_all(const struct example *examples, size_t count)
{
    for (const struct example *at = examples; at < examples + count; at++)
        cr_expect(
            eq(str, read_all(bytes_of_text(at->text), at->columns, nullptr), (char *)at->expected),
            "%s", at->text);
}

#define EXPECT(...)                                         \
    static const struct example examples[] = {__VA_ARGS__}; \
    expect_all(examples, ARRAY_LEN(examples))

#define ROW(text, expected) {text, expected, nullptr}

Test(lines, of_csv_are_taken_by_their_columns)
{
    EXPECT(
        ROW("name,email\nAnn,a@b.c\nBob,\nEve", "2:Ann/a@b.c 3:Bob/ 4:Eve/"),
        ROW("\xef\xbb\xbfid;Email;NAME\r\n7;a@b.c;Ann\r\n;;\r\n\r\n;;Bob\r\n",
            "2:Ann/a@b.c 5:Bob/"),
        ROW("\"name\"\n\"a\nb\"\n\"\"\"\"\n", "2:a\nb/ 4:\"/"),
        ROW("line,reason,name\n3,\"no, not\",Ann\n", "2:Ann/"), ROW("id,name\n7,\n", "2:/"),
        ROW("id,name,email\n7\n8,Bob\n", "2!name:  3:Bob/"),
        ROW("name\nAnn,a@b.c\n\"open\nBob\n", "2!it has 3!a quot"),
        ROW("name,email\nAnn,nobody\n", "2!email:"), ROW("name", ""),
        ROW("Team | Full_Name | E-MAIL\nOps | Mira | m@x.org |\n", "2:Mira/m@x.org"),
        ROW("name,email,mail\nMira,m@x.org,M@x.org\nTao,,t@x.org", "2:Mira/m@x.org 3:Tao/t@x.org"),
        {"primaryEmail\nm@x.org\n", "2:m@x.org/m@x.org", "name=primaryEmail"},
        {"Post\nm@x.org\n", "2:m@x.org/m@x.org", "name=Post,email=Post"},
        {"Wer;Post;name\nMira;m@x.org;x\n", "2:Mira/m@x.org", "name=wer, email=Post"},
        {"Vorname;Name;Chef\nMira;Holt;c@x.org\n", "2:Mira Holt/", "family=Name,email="});
}

Test(lines, that_hold_no_user_are_passed_over_or_refused)
{
    EXPECT(ROW("name,email\n \t\n\"\",\" \"\n ;\n\xc2\xa0,\nMira,\n\x1a", "6:Mira/"),
           ROW("\n#TYPE User\nName,Our team\n,\nname,email\nMira,\n", "6:Mira/"),
           ROW("sep=:\nname:email\nHolt, Mira:m@x.org\n", "3:Holt, Mira/m@x.org"),
           ROW("name\nMira\n\xef\xbb\xbf\"Name\"\nTao\n", "2:Mira/ 4:Tao/"),
           ROW("name,email\nMira;m@x.org\nMira\tx\nm@x.org\n\"Mira,m@x.org\"\nMira <m@x.org>\n",
               "2!it has 3!it has 4!it has 5!it has 6!it has"),
           ROW("name,email\nMira;m@x.org,\n(1 row)\n# end\nTotal,\nTotal Care,\n",
               "2!name:  3!it has 4!it has 5!it loo 6:Total Care/"),
           ROW("name,email,team\n,,Ops\n\033[1mMira\033[0m,,\n```", "2!name:  3!name:  4!it has"));
}

Test(lines, above_the_header_may_have_an_email)
{
    EXPECT(
        ROW("Report,Staff\nMade by,hr@x.org\n\nname,email,team\nMira,m@x.org,\n", "5:Mira/m@x.org"),
        ROW("hr@x.org\nname,email\nMira,m@x.org\n", "3:Mira/m@x.org"),
        ROW("Made by;hr@x.org;\nteam;name;email\n;Mira;m@x.org\n", "3:Mira/m@x.org"));
}

Test(lines, with_escape_codes_in_a_column_that_is_used_are_refused)
{
    EXPECT(ROW("username,name,dept,note\n\033[32ma\033[0m,A,,\nb,B,\033[1mOps,\nc,C,,\033[0m\n",
               "2!userna 3!dept:  4:C/"),
           ROW("{\"name\":\"\\u001b[1ma\"}\n{\"name\":\"b\",\"groups\":[\"\\u001b[1mg\"]}\n"
               "{\"id\":1,\"name\":\"\\u001b\"}",
               "1!name:  2!groups 3:\033/"));
}

Test(lines, go_on_if_no_status_is_lost_or_the_user_has_chosen)
{
    EXPECT(
        ROW("name,mfa_enabled,LockedOut,lastActive,Phase\nMira,false,False,0,Active\n", "2:Mira/"),
        ROW("name,status,2FA,Sync,Newsletter\nTao,Active,Disabled,disabled,inactive\n", "2:Tao/"),
        {"name,Phase\nTao,Suspended\n", "2:Tao/", "ignore=Phase"},
        {"name,status,MFA\nTao,Active,disabled\n", "2:Tao/", "active=status"});
}

Test(lines, lose_the_blanks_and_apostrophes_that_are_not_their_text)
{
    EXPECT(ROW("email , name\nm@x.org\xc2\xa0, Mira \n , \"Li, Tao \"\n",
               "2:Mira/m@x.org 3:Li, Tao /"),
           ROW("name\temail\nJo \"JJ\" Ng\t\n\"JJ\" Ng\t\n", "2:Jo \"JJ\" Ng/ 3:\"JJ\" Ng/"),
           ROW("id,name,email\r\n1, Mira ,\r\n", "2: Mira /"),
           ROW("name,email\n'=1,'+m@x.org\n't Hart,t@x.org\n", "2:=1/+m@x.org 3:'t Hart/t@x.org"),
           ROW("name,email\rMira,\rTao,\r\r\nZoe,", "2:Mira/ 3:Tao/ 4:Zoe/"));
}

Test(lines, of_other_directories_are_taken_as_they_are)
{
    EXPECT(
        /* Google Workspace */
        ROW("First Name [Required],Last Name [Required],Email Address [Required],Recovery Email\n"
            "Mira,Holt,m@x.org,home@y.org\n",
            "2:Mira Holt/m@x.org"),
        ROW("{\"users\":[{\"primaryEmail\":\"m@x.org\",\"name\":{\"givenName\":\"Mira\","
            "\"fullName\":\"Mira Holt\"},\"emails\":[{\"address\":\"h@y.org\"}]}]}",
            "1:Mira Holt/m@x.org"),
        /* Entra ID and Microsoft 365 */
        ROW("displayName,userPrincipalName,mail\nMira,mh@y.org,m@x.org\nTao,tl@y.org,\n",
            "2:Mira/m@x.org 3:Tao/"),
        ROW("{\"value\":[{\"displayName\":\"Tao\",\"mail\":null,\"otherMails\":[\"t@y.org\"]}]}",
            "1:Tao/"),
        ROW("Display name,Proxy addresses,User principal name\nMira,SMTP:o@x.org,m@x.org\n"
            "Guest,,g_y.org#EXT#@x.org\n",
            "2:Mira/m@x.org 3!email:"),
        /* Okta */
        ROW("Username,First name,Last name,Primary email\nmh@y.org,Mira,Holt,m@x.org\n",
            "2:Mira Holt/m@x.org"),
        ROW("[{\"id\":\"a\",\"profile\":{\"firstName\":\"Mira\",\"lastName\":\"Holt\","
            "\"login\":\"mh@y.org\",\"email\":\"m@x.org\"}}]",
            "1:Mira Holt/m@x.org"),
        /* Outlook */
        ROW("Title,First Name,Last Name,Notes,E-mail Address,E-mail Display Name,E-mail 2 "
            "Address\r\n"
            ",Mira,Holt,\"a\r\nb\",m@x.org,Mira (m@x.org),h@y.org\r\n,,Li,,,,\r\n",
            "2:Mira Holt/m@x.org 4:Li/"),
        /* Keycloak */
        ROW("{\"realm\":\"r\",\"displayName\":\"R\",\n\"groups\":[{\"name\":\"Ops\"}],\n\"users\":["
            "\n"
            "{\"username\":\"mh\",\"firstName\":\"Mira\",\"lastName\":\"Holt\"},\n{\"username\":"
            "\"tl\"}],\n"
            "\"clients\":[{\"name\":\"web\"}]}",
            "4:Mira Holt/ 5:tl/"),
        /* Auth0 */
        ROW("user_id,name,email\n\"'auth0|1\",\"'Mira\",\"'m@x.org\"\n", "2:Mira/m@x.org"),
        ROW("{\"Name\":\"m@x.org\",\"Given Name\":\"Mira\",\"Email\":\"m@x.org\",\"Email "
            "Verified\":true}",
            "1:Mira/m@x.org"));
}

Test(lines, of_json_are_objects_in_any_usual_arrangement)
{
    EXPECT(ROW("{\"name\":\"Ann\",\"email\":\"a@b.c \"}\n{ \"email\" : null , \"name\" : "
               "\"B\\u006fb\" }",
               "1:Ann/a@b.c 2:Bob/"),
           ROW("\n\r\n{\"id\":7,\"line\":[{\"name\":1}],\"name\":\"\"}\r\n\n", "3:/"),
           ROW("{}\n{\"name\":1}\n{\"name\":null}\n", "1!name:  2!\"name\" 3!name: "),
           ROW("{\"name\":\"a\",\"name\":\"b\"}\n{\"name\":\"a\",\"mail\":\"b\"}\n",
               "1!\"name\" 2!email:"),
           ROW("{\"name\":\"a\"}x\n7\n{\"name\":\"b\",\n{\"name\":\"a\"}\n",
               "1!traili 2!it is  3!the cl 4:a/"),
           ROW("{\"name\":\"a\",\"email\":\"a@b.c\"}\n{\"name\":\"b\",\"post\":\"b@b.c\"}",
               "1:a/a@b.c 2!it has"),
           ROW("{\n \"name\": \"a\"\n}\n\xef\xbb\xbf{\n \"name\": \"b\"\n}", "1:a/ 4:b/"),
           ROW("[{\"name\":\"a\"},7,{\"name\":\"]\"}]\n[]\n[{\"name\":\"c\"}]",
               "1:a/ 1!it is  1:]/ 3:c/"),
           ROW("{\"count\":1,\"staff\":[{\"name\":\"a\"}]}", "1:a/"),
           ROW("{\"name\":\"a\",\"members\":[{\"name\":\"b\"}]}", "1!it see"), ROW("", ""),
           ROW(" \n", ""));
}

Test(lines, of_an_ambiguous_file_are_refused_as_a_whole)
{
    static const struct example examples[] = {
        ROW("name,contact,boss\nMira,m@x.org,b@x.org\n", "addresses in `contact`, `boss`"),
        ROW("name,Manager Email\nMira,b@x.org\n", "`Manager Email`"),
        ROW("name,email,mail\nA,,\nMira,m@x.org,h@y.org\n",
            "line 3: two columns, `email` and `mail`"),
        ROW("Mira,m@x.org\nname,email\n", "no header"),
        ROW("Mira,m@x.org,\nname,email,team\n", "no header"),
        ROW("a,a@x.org\nb,b@x.org\nc,c@x.org\nd,d@x.org\nname,email,team\n", "no header"),
        ROW("\r\n<HTML><table><tr><td>J\xf6rg", "open it in a spreadsheet"),
        ROW("Mira,m@x.org\n{3F2504E0},t@x.org\n", "no header"),
        ROW("# staff\n\n// of May\n{\"name\":\"a\",\"email\":\"a@b.c\"}\n",
            "line 4 follows other text, `# staff`"),
        ROW("```json\r\n[\r\n {\r\n  \"name\": \"a\"\r\n }\r\n]\r\n```\r\n",
            "line 2 follows other text, ````json`"),
        ROW("email,Rufname\na@b.c,A\n", "call one `name`"),
        ROW("{\"email\":\"a@b.c\",\"more\":{\"full_name\":\"A\"}}", "the whole name"),
        ROW("surname,email\nHolt,a@b.c\n", "the whole name"),
        ROW("Vorname;Name\nMira;Holt\n", "the family name"),
        ROW("first,last\nMira,Holt\nlast,first\nLi,Tao\n", "line 3: a second header"),
        ROW("\"name\n", "a quote is opened"),
        ROW("name\nMira\nJ\xf6rg\n", "line 3 is not UTF-8"),
        ROW("[\n{\"name\":\"a\"},\n{\"name\":", "at line 3, column 9"),
        ROW("{\n\"name\":\"a\"\n\"groups\":[\n{\"name\":\"Ops\"}\n]}", "malformed"),
        ROW("{\"realm\":\"r\",\"displayName\":\"R\",\"groups\":[]}", "has no `users`"),
        ROW("name,Phase\nMira,Active\nTao,Suspended\n", "disable users in `Phase`"),
        ROW("name,status,Account\nMira,Active,disabled\n", "`Account`"),
        ROW("name,status,Phase\nMira,Active,Terminated\n", "`Phase`"),
        ROW("name,Employment Status\nMira,Gone\n", "`Employment Status`"),
        ROW("name,Leaving date\nMira,45730\n", "`Leaving date`"),
        ROW("name,login_enabled\nMira,1\nTao,0\n", "`login_enabled`"),
        ROW("name,Enabled login\nMira,0\n", "`Enabled login`"),
        ROW("name,Active (Y/N)\nMira,N\n", "`Active (Y/N)`"),
        ROW("name,status,HR Status\nMira,active,Leaver\n", "`HR Status`"),
        ROW("name,status,Date Left\nMira,active,14/12/2024\n", "`Date Left`"),
        {"name,in,end_date\nMira,1,3rd of May 2024\n", "`end_date`", "active=in"},
        ROW("name,login_enabled\nMira,NULL\n", "`login_enabled`"),
        ROW("name,activated_at\nMira,2024-01-02\nTao,\n", "`activated_at`"),
        ROW("{\"name\":\"a\",\"activatedAt\":null}", "`activatedAt`"),
        ROW("name,status,end_date\nMira,active,2024-01-02\n", "`end_date`"),
        ROW("name,Termination Date\nMira,\nTao,31.12.2024\n", "`Termination Date`"),
        ROW("{\"name\":\"a\",\"more\":{\"isSuspended\":true}}", "`more.isSuspended`"),
        ROW("{\"name\":\"a\",\"ad\":{\"userAccountControl\":514}}", "`ad.userAccountControl`"),
        ROW("{\"name\":\"a\",\"tags\":[\"inactive\"]}", "`tags`"),
        ROW("version: 1\n\ndn: uid=a,dc=x\ncn: A\n", "LDIF"),
        ROW("\xef\xbb\xbf# extended\r\n#\r\nDN:: dWlk\r\nname\r\n", "LDIF"),
        ROW("name,active,end_date\nA,no,2020-01-01\nB,yes,2020-01-01\n", "`end_date`"),
        ROW("name,state,end_date\nA,NO,2020-01-01\n", "`end_date`"),
        {"name,status\nMira,active\n", "no column `Phase`", "active=Phase"},
        {"name\nMira\n", "no column `Post`", "email=Post"},
        {"name\nMira\n", "FIELD=COLUMN", "Post"},
    };
    for (const struct example *at = examples; at < examples + ARRAY_LEN(examples); at++) {
        const char *why = read_all(bytes_of_text(at->text), at->columns, nullptr);
        cr_expect(strstr(why, at->expected) != nullptr, "%s: %s", at->text, why);
    }
}

Test(lines, are_converted_to_utf8)
{
    static const char little[] = "\xff\xfen\0a\0m\0e\0\n\0\xf6\0", big[] = "\0n\0a\0m\0e\0\n\0\xf6";
    static const char *const same[] = {"name\n\xf6", "name\n\xc3\xb6"};
    cr_expect(
        eq(str, read_all(bytes_of(little, sizeof(little) - 1), nullptr, nullptr), "2:\xc3\xb6/"));
    cr_expect(eq(str, read_all(bytes_of(big, sizeof(big) - 1), nullptr, nullptr), "2:\xc3\xb6/"));
    for (size_t i = 0; i < ARRAY_LEN(same); i++)
        cr_expect(
            eq(str, read_all(bytes_of_text(same[i]), nullptr, "windows-1252"), "2:\xc3\xb6/"));
    cr_expect(strstr(read_all(bytes_of(big, sizeof(big) - 2), nullptr, nullptr),
                     "line 2 is not UTF-16BE") != nullptr);
}

/* An import that a released version began must go on under the same keys. */
Test(lines, have_keys_that_count_line_feeds_and_never_repeat)
{
    static const uint64_t keys[] = {2, 4, 4 | UINT64_C(1) << 32, 5};
    char why[WHY_BYTES];
    struct line line;
    struct user_texts texts;
    cr_assert(
        lines_open(&lines, bytes_of_text("name\r\n\"a\rb\"\n\nc\rd\ne"), nullptr, false, why));
    for (size_t i = 0; i < ARRAY_LEN(keys); i++) {
        cr_assert(lines_next(&lines, &line, &texts));
        cr_expect(eq(u64, line.key, keys[i]));
    }
}

static char *refuse_all(const char *text)
{
    static char all[4096];
    char why[WHY_BYTES];
    struct line line;
    struct user_texts texts;
    cr_assert(lines_open(&lines, bytes_of_text(text), nullptr, false, why));
    FILE *out = fmemopen(all, sizeof(all), "w");
    cr_assert(out != nullptr);
    while (lines_next(&lines, &line, &texts)) {
        memcpy(line.why, "x", 2);
        refused_put(out, &lines, &line);
    }
    fclose(out);
    return all;
}

Test(lines, that_are_refused_hold_no_formula_and_no_cut_record)
{
    static char overlong[2 * CSV_RECORD_BYTES_MAX] = "name\n";
    cr_expect(eq(str, refuse_all("name;team\n =1;\"@\"\"\"\n'=2;\n\"=3;+4\n\n-5;\n"),
                 "2;\"x\";'=1;\"'@\"\"\"\r\n3;\"x\";'=2;\r\n4;\"x" SHEET_GUARD_NOTE
                 "\";\"'=3;'+4\r\n6;\"line 4: x" SHEET_GUARD_NOTE "\";'-5;\r\n"));
    cr_expect(eq(str, refuse_all("[{\n\"name\": [\n1]\n}]"),
                 "{\"line\":1,\"reason\":\"x\",\"name\":[ 1]}\n"));
    memset(overlong + 5, 'a', CSV_RECORD_BYTES_MAX + 1);
    cr_expect(eq(str, refuse_all(overlong), "2,\"x\"\r\n"));
}

Test(lines, of_an_export_hold_no_formula_at_any_separator_and_come_back)
{
    static const struct {
        const char *name, *email, *written;
    } rows[] = {
        {"x;=1+1", "", "\"7\",\"x;'=1+1\",\r\n"},
        {"x;'=1+1", "", "\"7\",\"x;''=1+1\",\r\n"},
        {"=1; \"+2;-3", "", "\"7\",\"'=1;' \"\"+2;'-3\",\r\n"},
        {"x\r\n=1\r@2\t\xef\xbc\x9d", "", "\"7\",\"x\r\n'=1\r'@2\t'\xef\xbc\x9d\",\r\n"},
        {"x;@", "=a@x.org", "\"7\",\"x;'@\",'=a@x.org\r\n"},
        {"x;=1;'t Hart;", "", "\"7\",\"x;'=1;'t Hart;\",\r\n"},
        {"Lee; Ann-Marie", "a@x.org", "7,\"Lee; Ann-Marie\",a@x.org\r\n"},
        {"a\r\n\r\nb,=1", "", "7,\"a\r\n\r\nb,=1\",\r\n"},
    };
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        char file[128] = "", expected[64];
        struct writer out = writer_of(file, sizeof(file) - 1);
        struct user user = {
            .id = 7, .name = bytes_of_text(rows[i].name), .email = bytes_of_text(rows[i].email)};
        put_text(&out, USER_CSV_HEAD);
        user_csv_put(&out, &user, CSV_GUARDED);
        cr_expect(eq(str, file + strlen(USER_CSV_HEAD), (char *)rows[i].written));
        snprintf(expected, sizeof(expected), "2:%s/%s", rows[i].name, rows[i].email);
        cr_expect(eq(str, read_all(writer_bytes(&out), nullptr, nullptr), expected));
    }
}

Test(lines, lose_inner_apostrophes_only_beside_a_quoted_id)
{
    EXPECT(ROW("id,name,email\r\n7,\"x;'=1\",\r\n8,\"'=1;=2\",\r\n", "2:x;'=1/ 3:=1;=2/"),
           ROW("\"name\"\n\"x;'=1\"\n", "2:x;'=1/"),
           ROW("line,reason,id,name,email\r\n2,\"x\",\"7\",\"x;'=1\",\r\n", "2:x;=1/"),
           {"id,name,email\r\n\"7\",\"x;'=1\",\r\n", "2:x;=1/", "id="});
    cr_expect(eq(str, refuse_all("id,name,email\r\n\"7\",\"x;'=1\",\r\n"),
                 "2,\"x\",\"7\",\"x;'=1\",\r\n"));
}
