/*
 * systemd reads an environment file by these rules (systemd.exec(5)):
 *
 *  1. A line ends with CR or LF. One that begins with `#` or `;` is a comment.
 *  2. The name is the text before `=`, without blanks around it. A line without `=` is ignored, and
 *     so is one whose name has anything but letters, digits and `_`, such as `export NAME`. A byte
 *     order mark counts as part of the first name.
 *  3. A value is any number of quoted parts, and then an unquoted part up to the end of the line.
 *     Blanks around the parts are dropped. Nothing is expanded, and `#` is an ordinary character.
 *  4. Single quotes keep everything, also line ends. A quote that is not closed ends with the file.
 *  5. In double quotes, a backslash escapes one of "\`$ or removes an LF. Otherwise it stays.
 *  6. In the unquoted part, a backslash escapes any character, or removes one CR or LF. So it
 *     continues no line that ends with CR LF.
 *  7. A NUL anywhere, or a name or value that is not UTF-8, keeps the service from starting.
 *  8. A backslash at the end of a comment continues the comment, but only before systemd 254.
 */
#include "app/connector/ldap/environment.h"

#include "app/connector/display.h"
#include "raft/base/json.h"
#include "raft/sys/file.h"
#include "raft/sys/redact.h"

#include <ctype.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#define PREFIX          "ROLLCALL_LDAP_"
#define BLANKS          " \t"
#define LINE_ENDS       "\r\n"
#define BYTE_ORDER_MARK "\xef\xbb\xbf"
#define UNKNOWN_NAME                                                                             \
    "is not a setting of the connector. Correct the name, or remove the variable; --help lists " \
    "the settings."

struct env_file {
    const struct settings *settings;
    const char *path;
    const char *at;      /* the unread text, which ends with a NUL */
    const char *counted; /* the place whose line number is `line` */
    unsigned line;
    char *scratch; /* room for one line's name and value */
};

struct env_line {
    const char *name;
    const char *value; /* nullptr if the line has no `=` */
    bool has_open_quote;
    bool has_tail; /* Unquoted text follows a quoted part. */
};

static bool is_one_of(char c, const char *set)
{
    return c != '\0' && strchr(set, c) != nullptr;
}

static bool begins(const char *text, const char *prefix)
{
    return strncmp(text, prefix, strlen(prefix)) == 0;
}

static bool ends(struct bytes text, const char *suffix)
{
    size_t len = strlen(suffix);
    return text.len >= len && bytes_equal(bytes_from(text, text.len - len), bytes_of_text(suffix));
}

/* --- the syntax ------------------------------------------------------------------------------- */

/* Moves to the next line that is not blank, and returns false at the end of the file. */
static bool find_line(struct env_file *file)
{
    file->at += strspn(file->at, BLANKS LINE_ENDS);
    for (; file->counted < file->at; file->counted++)
        file->line +=
            *file->counted == '\n' || (*file->counted == '\r' && file->counted[1] != '\n');
    return *file->at != '\0';
}

/* Returns false if the comment may swallow a following line that is no comment (rule 8). */
static bool skip_comment(struct env_file *file)
{
    bool is_escaped = false;
    for (; *file->at != '\0' && !is_one_of(*file->at, LINE_ENDS); file->at++)
        is_escaped = !is_escaped && *file->at == '\\';
    if (!is_escaped || *file->at == '\0')
        return true;
    char next = file->at[1 + strspn(file->at + 1, BLANKS)];
    return next == '\0' || is_one_of(next, "#;" LINE_ENDS);
}

/* Copies a quoted part to `out` (rules 4 and 5), and returns the end of the copy. */
static char *read_quoted(struct env_file *file, struct env_line *line, char *out)
{
    char quote = *file->at++;
    while (*file->at != '\0' && *file->at != quote) {
        char c = *file->at++;
        if (c != '\\' || quote == '\'')
            *out++ = c;
        else if (is_one_of(*file->at, "\"\\`$"))
            *out++ = *file->at++;
        else if (*file->at == '\n')
            file->at++;
        else if (*file->at != '\0')
            *out++ = '\\';
    }
    line->has_open_quote = *file->at == '\0';
    file->at += !line->has_open_quote;
    return out;
}

/* Copies the unquoted part to `out` (rule 6), and returns its end without trailing blanks. */
static char *read_unquoted(struct env_file *file, char *out)
{
    char *end = out;
    while (*file->at != '\0' && !is_one_of(*file->at, LINE_ENDS)) {
        char c = *file->at++;
        if (c != '\\')
            *out++ = c;
        else if (is_one_of(*file->at, LINE_ENDS))
            file->at++;
        else if (*file->at != '\0')
            *out++ = *file->at++;
        if (!is_one_of(c, BLANKS))
            end = out;
    }
    return end;
}

/* Reads a line that is neither blank nor a comment. Its texts live until the next call. */
static struct env_line read_line(struct env_file *file)
{
    struct env_line line = {.name = file->scratch};
    /* The first character belongs to the name, even if it is `=`. */
    size_t len = 1 + strcspn(file->at + 1, "=" LINE_ENDS);
    char *out = mempcpy(file->scratch, file->at, len);
    while (is_one_of(out[-1], BLANKS))
        out--;
    *out++ = '\0';
    file->at += len;
    if (*file->at != '=')
        return line;
    file->at++;
    line.value = out;
    bool is_quoted = false;
    while (is_one_of(*(file->at += strspn(file->at, BLANKS)), "'\"")) {
        out = read_quoted(file, &line, out);
        is_quoted = true;
    }
    char *end = read_unquoted(file, out);
    *end = '\0';
    line.has_tail = is_quoted && end > out;
    return line;
}

/* Returns true if the text is UTF-8 without noncharacters, which systemd refuses too. */
static bool is_unicode(const char *text)
{
    if (!json_utf8_valid(bytes_of_text(text)))
        return false;
    for (const uint8_t *at = (const uint8_t *)text; *at != 0;) {
        size_t len = *at < 0x80 ? 1 : *at < 0xe0 ? 2 : *at < 0xf0 ? 3 : 4;
        uint32_t point = *at++ & (0x7fu >> len);
        while (--len > 0)
            point = point << 6 | (*at++ & 0x3fu);
        if ((point >= 0xfdd0 && point <= 0xfdef) || (point & 0xfffe) == 0xfffe)
            return false;
    }
    return true;
}

static bool is_valid_name(const char *name)
{
    const char *end = name;
    while (isalnum((unsigned char)*end) || *end == '_')
        end++;
    return *end == '\0' && !isdigit((unsigned char)*name);
}

/* --- lines and variables without effect ------------------------------------------------------- */

static bool is_setting(const struct settings *settings, struct bytes name)
{
    for (uint32_t i = 0; i < settings->rows; i++) {
        const char *known = settings->row[i].environment;
        if (known != nullptr && bytes_equal(name, bytes_of_text(known)))
            return true;
    }
    return false;
}

/* Kubernetes sets such variables for a Service whose name begins with rollcall-ldap.
 * deploy/container/entry passes over the same names. */
static bool is_of_kubernetes(struct bytes name)
{
    return ends(name, "_PORT") || ends(name, "_SERVICE_HOST") ||
           memmem(name.at, name.len, "_PORT_", strlen("_PORT_")) != nullptr;
}

/* Returns true for a name that is meant for the connector, but is none of its settings. It may be
 * a misspelt filter, without which a run would copy everybody. */
static bool is_misspelt(const struct settings *settings, struct bytes name)
{
    return name.len >= strlen(PREFIX) &&
           strncasecmp((const char *)name.at, PREFIX, strlen(PREFIX)) == 0 &&
           !is_setting(settings, name) && !is_of_kubernetes(name);
}

/* Returns true for a variable that libcurl or OpenSSL may read, such as https_proxy. */
static bool is_for_a_library(const char *name)
{
    return strcasestr(name, "_proxy") != nullptr || begins(name, "SSL_") ||
           begins(name, "OPENSSL_");
}

/* Returns true for a comment or blank line that only a byte order mark turns into a name. */
static bool is_marked_comment(const struct env_line *line)
{
    if (!begins(line->name, BYTE_ORDER_MARK))
        return false;
    const char *rest = line->name + strlen(BYTE_ORDER_MARK);
    rest += strspn(rest, BLANKS);
    bool has_one_line = line->value == nullptr || strpbrk(line->value, LINE_ENDS) == nullptr;
    return has_one_line && (*rest == '\0' || is_one_of(*rest, "#;"));
}

static void explain_ignored(const struct env_file *file, const struct env_line *line,
                            struct error_text *ret_text)
{
    /* A line without `=` is not quoted, because it may be a password. */
    if (line->value == nullptr) {
        (void)error_set(ret_text, "%s:%u: systemd ignores this line, because it has no \"=\".",
                        file->path, file->line);
        return;
    }
    const char *name = line->name, *why = "A name has only letters, digits and \"_\".";
    if (begins(name, BYTE_ORDER_MARK)) {
        name += strlen(BYTE_ORDER_MARK);
        why = "It begins with a byte order mark. Save the file as UTF-8 without one.";
    } else if (begins(name, "export ") || begins(name, "export\t")) {
        why = "Remove \"export\".";
    }
    (void)error_set(ret_text, "%s:%u: systemd ignores the line \"%.100s=…\". %s", file->path,
                    file->line, redact(name).text, why);
}

/* Fails if a line that systemd ignores is meant as a setting. Any other gets a warning. */
static int check_ignored(const struct env_file *file, const struct env_line *line,
                         struct error_text *ret_error)
{
    struct error_text text;
    if (is_marked_comment(line))
        return 0;
    explain_ignored(file, line, &text);
    if (strcasestr(line->name, PREFIX) != nullptr)
        return error_set(ret_error, "%s", text.text);
    display_error("warning: %s", text.text);
    return 0;
}

/* Returns the end of a sentence about a variable that systemd sets, or nullptr if all is well. */
static const char *find_doubt(const struct env_file *file, const struct env_line *line)
{
    bool is_known = is_setting(file->settings, bytes_of_text(line->name));
    const char *earlier = is_known ? getenv(line->name) : nullptr;
    if (line->has_open_quote)
        return "has a quote that is not closed, so its value takes the rest of the file";
    if (!is_known && !is_for_a_library(line->name))
        return "is not a setting of the connector; see --help";
    if (line->has_tail)
        return "has text after its closing quote, which becomes part of the value. Check the "
               "quotes, and give a comment a line of its own";
    if (earlier != nullptr && *earlier != '\0' && strcmp(earlier, line->value) != 0)
        return "replaces the value of an earlier line";
    return nullptr;
}

/* Returns the name in an element of `environ`. */
static struct bytes name_of(const char *variable)
{
    return bytes_of(variable, strcspn(variable, "="));
}

int environment_check(const struct settings *settings, struct error_text *ret_error)
{
    for (char **at = environ; *at != nullptr; at++) {
        struct bytes name = name_of(*at);
        if (is_misspelt(settings, name))
            return error_set(ret_error, "%.*s " UNKNOWN_NAME, name.len < 100 ? (int)name.len : 100,
                             *at);
    }
    return 0;
}

/* --- the file --------------------------------------------------------------------------------- */

static int load_line(struct env_file *file, struct error_text *ret_error)
{
    struct env_line line = read_line(file);
    if (line.value != nullptr && !(is_unicode(line.name) && is_unicode(line.value)))
        return error_set(ret_error,
                         "%s:%u: this setting is not UTF-8 text, so systemd would not start the "
                         "service. Save the file as UTF-8.",
                         file->path, file->line);
    if (line.value == nullptr || !is_valid_name(line.name))
        return check_ignored(file, &line, ret_error);
    if (is_misspelt(file->settings, bytes_of_text(line.name)))
        return error_set(ret_error, "%s:%u: %.100s " UNKNOWN_NAME, file->path, file->line,
                         line.name);
    const char *doubt = find_doubt(file, &line);
    if (doubt != nullptr)
        display_error("warning: %s:%u: %.100s %s.", file->path, file->line, line.name, doubt);
    if (setenv(line.name, line.value, 1) != 0)
        return error_set(ret_error, "%s:%u: %s.", file->path, file->line, strerror(errno));
    return 0;
}

/* The service does not get the variables of the administrator's shell, so they must not count. */
static void unset_inherited(const struct settings *settings)
{
    for (uint32_t i = 0; i < settings->rows; i++) {
        const char *name = settings->row[i].environment;
        if (name == nullptr || getenv(name) == nullptr)
            continue;
        display_error("warning: with --settings, %s of the environment is ignored.", name);
        unsetenv(name);
    }
}

static int load_lines(struct env_file *file, struct error_text *ret_error)
{
    unset_inherited(file->settings);
    int result = 0;
    while (result == 0 && find_line(file)) {
        if (!is_one_of(*file->at, "#;"))
            result = load_line(file, ret_error);
        else if (!skip_comment(file))
            result = error_set(ret_error,
                               "%s:%u: this comment ends with a backslash, so systemd before "
                               "version 254 ignores the next line too. Remove the backslash.",
                               file->path, file->line);
    }
    return result;
}

/* `text` needs room for ENVIRONMENT_FILE_BYTES_MAX bytes and a NUL. */
static int read_text(const char *path, char *text, struct error_text *ret_error)
{
    ssize_t len = file_read(path, text, ENVIRONMENT_FILE_BYTES_MAX + 1);
    if (len < 0)
        return error_set(ret_error, "--settings: %s cannot be read: %s.", redact(path).text,
                         strerror((int)-len));
    if ((size_t)len > ENVIRONMENT_FILE_BYTES_MAX)
        return error_set(ret_error, "--settings: %s is larger than 1 MiB.", path);
    if (memchr(text, '\0', (size_t)len) != nullptr)
        return error_set(ret_error,
                         "%s has NUL bytes, as UTF-16 does, so systemd would not start the "
                         "service. Save the file as UTF-8.",
                         path);
    text[len] = '\0';
    return 0;
}

int environment_load(const struct settings *settings, const char *path,
                     struct error_text *ret_error)
{
    const size_t size = ENVIRONMENT_FILE_BYTES_MAX + 1;
    char *text = malloc(2 * size);
    if (text == nullptr)
        return error_set(ret_error, "The connector has too little memory.");
    struct env_file file = {settings, path, text, text, .line = 1, .scratch = text + size};
    int result = read_text(path, text, ret_error);
    if (result == 0)
        result = load_lines(&file, ret_error);
    free(text);
    return result;
}
