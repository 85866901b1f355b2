#include "raft/directory/protocol/note.h"

#include "raft/base/json.h"
#include "raft/base/siphash.h"
#include "raft/base/token.h"
#include "raft/directory/protocol/document.h"
#include "raft/directory/protocol/resource.h"
#include "raft/directory/protocol/user.h"

#define CAUSE_SHIFT 32u /* where the cause begins in the `ref` that carries a note's flags */

/* The bits of a packed struct refusal_summary. */
#define SUMMARY_CAUSE_SHIFT 55u
#define SUMMARY_OPEN        (UINT64_C(1) << 61)
#define SUMMARY_CLUE_SHIFT  62u
#define SUMMARY_CAUSES      64u
static_assert(REFUSAL_CAUSES <= SUMMARY_CAUSES, "a summary holds every cause");

SCHEMA_FIELD_CODEC(refusal, REFUSAL_FIELDS)
SCHEMA_FIELD_CODEC(note, NOTE_FIELDS)
SCHEMA_FIELD_CODEC(sign_in, SIGN_IN_FIELDS)

void note_put_with_facts(struct writer *out, struct note note, struct note_facts facts)
{
    /* The facts borrow the fields of a refusal, so that earlier formats can decode the entry. */
    struct refusal carrier = {.time_us = facts.holder,
                              .count = facts.key_hash,
                              .ref = facts.flags | (uint64_t)facts.cause << CAUSE_SHIFT,
                              .detail = facts.email,
                              .token = facts.secret,
                              .subject = facts.other_secret};
    if (carrier.ref != 0 || facts.holder != 0 ||
        facts.secret.len + facts.other_secret.len + facts.email.len > 0)
        put_note(out, (struct note){.refusal = carrier});
    put_note(out, note);
}

struct note note_get_with_facts(struct reader *in, struct note_facts *ret_facts)
{
    struct note first = get_note(in);
    *ret_facts = (struct note_facts){0};
    if (first.token != 0 || first.directory.len > 0 || first.refusal.status != 0)
        return first;
    ret_facts->flags = first.refusal.ref & UINT32_MAX;
    ret_facts->cause = refusal_cause_known(first.refusal.ref >> CAUSE_SHIFT);
    ret_facts->holder = first.refusal.time_us;
    ret_facts->key_hash = first.refusal.count;
    if (first.refusal.token.len == TOKEN_HASH_BYTES)
        ret_facts->secret = first.refusal.token;
    if (first.refusal.subject.len == TOKEN_HASH_BYTES)
        ret_facts->other_secret = first.refusal.subject;
    if (user_email_valid(first.refusal.detail))
        ret_facts->email = first.refusal.detail;
    return get_note(in);
}

uint64_t refusal_summary_pack(struct refusal_summary summary)
{
    return (uint64_t)summary.has_changed | (uint64_t)summary.cause << SUMMARY_CAUSE_SHIFT |
           (summary.is_open ? SUMMARY_OPEN : 0) | (uint64_t)summary.clue << SUMMARY_CLUE_SHIFT;
}

struct refusal_summary refusal_summary_unpack(uint64_t packed)
{
    return (struct refusal_summary){
        .has_changed = (packed & 1) != 0,
        .clue = (enum refusal_clue)(packed >> SUMMARY_CLUE_SHIFT),
        .is_open = (packed & SUMMARY_OPEN) != 0,
        .cause = refusal_cause_known((packed >> SUMMARY_CAUSE_SHIFT) % SUMMARY_CAUSES)};
}

enum refusal_cause refusal_cause_of(const struct refusal *refusal)
{
    bool is_syntax = bytes_equal(refusal->scim_type, bytes_of_text("invalidSyntax"));
    bool writes = bytes_begin(refusal->method, "P") && note_path_names_resources(refusal->path) &&
                  !note_path_names_search(refusal->path);
    switch (refusal->status) {
    case 400:
        return writes && !is_syntax ? REFUSED_BAD_VALUE : REFUSED_OTHER;
    case 403:
        return REFUSED_FORBIDDEN;
    case 404:
        return REFUSED_NOT_FOUND;
    case 413:
        return REFUSED_TOO_LARGE;
    case 429:
    case 502:
    case 503:
    case 504:
        return REFUSED_BUSY;
    case 507:
        return REFUSED_OVER_QUOTA;
    default:
        return REFUSED_OTHER;
    }
}

uint64_t note_key_hash(struct bytes document)
{
    struct bytes key = document_member(document, "externalId");
    return key.len > sizeof("\"\"") - 1 ? siphash((struct siphash_key){0}, key) | 1 : 0;
}

enum miss_reason sign_in_reason(const struct sign_in *sign_in)
{
    bool is_known = sign_in->missed > 0 && sign_in->missed <= MISS_REASONS;
    return is_known ? (enum miss_reason)(sign_in->missed - 1) : MISS_OF_KEY;
}

const char *miss_reason_text(enum miss_reason reason)
{
    static const char *const texts[] = {[MISS_OTHER_ISSUER] = "other_issuer",
                                        [MISS_NO_CLAIM] = "no_claim"};
    static_assert(ARRAY_LEN(texts) == MISS_REASONS, "every report has a name");
    assert(reason > MISS_OF_KEY && reason < MISS_REASONS);
    return texts[reason];
}

static struct bytes take_last_segment(struct bytes *path)
{
    while (path->len > 0 && path->at[path->len - 1] == '/')
        path->len--;
    struct bytes whole = *path;
    while (path->len > 0 && path->at[path->len - 1] != '/')
        path->len--;
    return bytes_from(whole, path->len);
}

static bool ends_in(struct bytes segment, const char *word)
{
    struct bytes end = bytes_of_text(word);
    return segment.len >= end.len &&
           user_text_compare(bytes_from(segment, segment.len - end.len), end) == 0;
}

/* Segments are matched by suffix, since a client may append "Users" to its URL without a slash. */
bool note_path_names_resources(struct bytes path)
{
    struct bytes last = take_last_segment(&path);
    struct bytes parent = take_last_segment(&path);
    if (ends_in(parent, "ResourceTypes") || ends_in(parent, "Schemas"))
        return false;
    return ends_in(last, "Users") || ends_in(last, "Groups") || ends_in(parent, "Users") ||
           ends_in(parent, "Groups");
}

bool note_path_names_groups(struct bytes path)
{
    struct bytes last = take_last_segment(&path);
    return ends_in(last, "Groups") || ends_in(take_last_segment(&path), "Groups");
}

bool note_path_names_search(struct bytes path)
{
    return ends_in(take_last_segment(&path), ".search");
}

uint64_t note_path_ref(struct bytes path)
{
    uint64_t ref = ref_read(take_last_segment(&path));
    /* If the id's type contradicts the path, there is no target. For example, our group ids look
     * like g7, so /Groups/7 has another server's id and does not mean user 7. */
    const char *other = ref_type(ref) == ITEM_USER ? "Groups" : "Users";
    return user_text_compare(take_last_segment(&path), bytes_of_text(other)) != 0 ? ref : 0;
}

bool refusal_modifies(const struct refusal *r)
{
    return bytes_equal(r->method, bytes_of_text("PUT")) ||
           bytes_equal(r->method, bytes_of_text("PATCH")) ||
           bytes_equal(r->method, bytes_of_text("DELETE"));
}

uint64_t refusal_target(const struct refusal *r)
{
    if (!refusal_modifies(r) || r->status / 100 != 4 || r->status == 412 || r->status == 429)
        return 0;
    return note_path_ref(r->path);
}

bool refusal_fits(const struct refusal *r)
{
    return json_utf8_fits(r->method, NOTE_WORD_BYTES_MAX) &&
           json_utf8_fits(r->scim_type, NOTE_WORD_BYTES_MAX) &&
           json_utf8_fits(r->path, NOTE_PATH_BYTES_MAX) &&
           json_utf8_fits(r->detail, NOTE_DETAIL_BYTES_MAX) &&
           json_utf8_fits(r->token, TOKEN_NAME_MAX) &&
           json_utf8_fits(r->subject, NOTE_SUBJECT_BYTES_MAX);
}

uint64_t refusal_kind(struct refusal refusal)
{
    uint8_t packed[NOTE_BYTES_MAX];
    struct writer out = writer_of(packed, sizeof(packed));
    refusal.time_us = refusal.count = 0;
    put_refusal(&out, refusal);
    return siphash((struct siphash_key){.low = 5}, writer_bytes(&out));
}
