#include "app/connector/pairing.h"

#include "raft/directory/protocol/fold.h"
#include "raft/directory/protocol/guest.h"
#include "raft/directory/protocol/user.h"

#include <stdlib.h>
#include <string.h>

enum name_space { SPACE_USER, SPACE_GROUP, SPACE_EMAIL };

/* What is known about one name or email. The table stores its keyed 127-bit hash, not its text. */
struct name_slot {
    uint64_t hash[2];
    uint32_t holder;  /* the directory record with this name */
    uint32_t holders; /* the number of unclaimed groups with this name, or users with this email */
    uint32_t missing; /* a directory record with this name, whose key the source lacks */
    uint32_t entries; /* the number of the source's records with this name */
    uint32_t winner;  /* the source user who gets this name, or the last group with it */
    uint8_t sharers;
    bool has_rival; /* An enabled source user with this email is not paired yet. */
};

struct pairer {
    struct pairing *pairing;
    const struct records *source, *directory;
    struct name_slot *slot;
    size_t slots;
};

/* Returns the hash table slot for this name, and creates the slot if the name is new. */
static struct name_slot *slot_of(struct pairer *p, enum name_space space, const char *name)
{
    uint8_t buffer[1 + FOLD_GROWTH * RECORD_FIELD_BYTES_MAX];
    struct writer out = writer_of(buffer, sizeof buffer);
    put_u8(&out, (uint8_t)space);
    if (space != SPACE_EMAIL)
        fold_put(&out, bytes_of_text(name));
    for (; space == SPACE_EMAIL && *name; name++)
        put_u8(&out, (uint8_t)(*name >= 'A' && *name <= 'Z' ? *name + 'a' - 'A' : *name));
    struct siphash_key seed = p->source->seed;
    uint64_t first = siphash(seed, writer_bytes(&out));
    seed.low++;
    uint64_t second = siphash(seed, writer_bytes(&out)) | 1;
    for (size_t i = first % p->slots;; i = (i + 1) % p->slots) {
        struct name_slot *slot = &p->slot[i];
        if (slot->hash[1] == 0)
            *slot = (struct name_slot){{first, second},
                                       .holder = RECORD_NONE,
                                       .missing = RECORD_NONE,
                                       .winner = RECORD_NONE};
        if (slot->hash[0] == first && slot->hash[1] == second)
            return slot;
    }
}

static struct name_slot *name_of(struct pairer *p, const struct record_item *record)
{
    return slot_of(p, record->kind == RECORD_USER ? SPACE_USER : SPACE_GROUP,
                   record->field[RECORD_NAME]);
}

/* Returns the slot of a user's main email, or nullptr. */
static struct name_slot *email_of(struct pairer *p, const struct record_item *record)
{
    const char *email = record->field[record->field[RECORD_EMAIL][0] ? RECORD_EMAIL : RECORD_NAME];
    struct bytes text = bytes_of_text(email);
    bool valid = record->kind == RECORD_USER && user_email_valid(text) && !guest_is_name(text);
    return valid ? slot_of(p, SPACE_EMAIL, email) : nullptr;
}

static bool is_claimable(const struct record_item *record)
{
    return !record->key[0] && (!record->disabled || record->has_closing_mark);
}

static bool is_unclaimed(const struct pairer *p, uint32_t stored)
{
    return stored != RECORD_NONE && p->pairing->wanted[stored] == RECORD_NONE &&
           is_claimable(&p->directory->at[stored]);
}

static uint32_t find_by_name(struct pairer *p, const struct record_item *record)
{
    const struct name_slot *slot = name_of(p, record);
    uint32_t holder = slot->holder;
    if (holder == RECORD_NONE || record->kind == RECORD_GROUP)
        return slot->holders == 1 ? holder : RECORD_NONE;
    const struct record_item *user = &p->directory->at[holder];
    struct bytes name = bytes_of_text(record->field[RECORD_NAME]);
    struct bytes held = bytes_of_text(user->field[RECORD_NAME]);
    /*
     * Equal names do not identify the same person in two cases. The stored userName may be only a
     * placeholder such as `user-7`. Or the names may be different emails that became equal through
     * the Unicode folding in slot_of.
     */
    uint8_t buffer[32];
    struct writer reserved = writer_of(buffer, sizeof buffer);
    record_put_reserved_name(&reserved, user->id);
    bool is_other = user_text_compare(held, writer_bytes(&reserved)) == 0 ||
                    (user_email_valid(name) && user_text_compare(name, held) != 0);
    return is_other ? RECORD_NONE : holder;
}

static void claim(struct pairer *p, uint32_t wanted, uint32_t stored)
{
    if (is_unclaimed(p, stored)) {
        p->pairing->of_source[wanted].stored = stored;
        p->pairing->wanted[stored] = wanted;
    }
}

static void claim_by_name(struct pairer *p, uint32_t wanted)
{
    const struct record_item *record = &p->source->at[wanted];
    const struct name_slot *slot = name_of(p, record);
    const struct name_slot *email = record->lacks_login ? email_of(p, record) : nullptr;
    if (email && email->entries > 1)
        return;
    if (slot->entries == 1)
        claim(p, wanted, find_by_name(p, record));
}

static void claim_if_enabled(struct pairer *p, uint32_t wanted)
{
    const struct record_item *record = &p->source->at[wanted];
    if (record->disabled)
        return;
    claim_by_name(p, wanted);
    struct name_slot *email = email_of(p, record);
    if (email && p->pairing->of_source[wanted].stored == RECORD_NONE)
        email->has_rival = true;
}

static bool is_named_by_email(const struct record_item *user)
{
    struct bytes email = bytes_of_text(user->field[RECORD_EMAIL]);
    return email.len == 0 || user_text_compare(email, bytes_of_text(user->field[RECORD_NAME])) == 0;
}

/*
 * Matches a disabled source entry by name to an unclaimed user (one without an externalId), unless
 * the match is ambiguous. Suppose that the user is named ann@example.com. A disabled entry has that
 * login, and an enabled entry has that email. The user may belong to either entry, so the email
 * counts as shared, and neither entry claims the user.
 */
static void claim_if_disabled(struct pairer *p, uint32_t wanted)
{
    const struct record_item *record = &p->source->at[wanted];
    if (!record->disabled)
        return;
    uint32_t stored = find_by_name(p, record);
    struct name_slot *email =
        is_unclaimed(p, stored) ? email_of(p, &p->directory->at[stored]) : nullptr;
    if (email && email->has_rival && is_named_by_email(&p->directory->at[stored]))
        email->entries++;
    else
        claim_by_name(p, wanted);
}

static void claim_by_email(struct pairer *p, uint32_t wanted)
{
    const struct name_slot *slot = email_of(p, &p->source->at[wanted]);
    if (slot && slot->holders == 1 && slot->entries == 1)
        claim(p, wanted, slot->holder);
}

static void find_obstacles(struct pairer *p, uint32_t wanted)
{
    const struct record_item *record = &p->source->at[wanted];
    const struct name_slot *name = name_of(p, record), *email = email_of(p, record);
    struct pair *pair = &p->pairing->of_source[wanted];
    pair->namesake = name->missing;
    if (name->entries > 1 && is_unclaimed(p, name->holder))
        pair->contested = name->holder;
    else if (email && email->holders <= 1)
        pair->contested = email->holder;
}

static void visit_unpaired(struct pairer *p, void (*visit)(struct pairer *p, uint32_t wanted))
{
    for (uint32_t i = 0; i < p->source->count; i++) {
        if (p->pairing->of_source[i].stored == RECORD_NONE)
            visit(p, i);
    }
}

/* Indexes the directory's records by name. Returns true if any of them is unclaimed. */
static bool index_names(struct pairer *p)
{
    bool has_unclaimed = false;
    for (uint32_t i = 0; i < p->directory->count; i++) {
        const struct record_item *record = &p->directory->at[i];
        has_unclaimed |= is_unclaimed(p, i);
        if (!record->field[RECORD_NAME][0])
            continue;
        struct name_slot *slot = name_of(p, record);
        /*
         * A group's name is used only to find a match for a new source group. A group that already
         * has a key cannot be matched, so it must not displace a keyless group as the `holder`.
         */
        if (record->kind == RECORD_USER || !record->key[0])
            slot->holder = i;
        slot->holders += record->kind == RECORD_GROUP && !record->key[0];
        if (record->key[0] && p->pairing->wanted[i] == RECORD_NONE)
            slot->missing = i;
    }
    return has_unclaimed;
}

static void count_entries(struct pairer *p, const struct records *entries)
{
    for (uint32_t i = 0; i < entries->count; i++) {
        struct name_slot *email = email_of(p, &entries->at[i]);
        name_of(p, &entries->at[i])->entries++;
        if (email)
            email->entries++;
    }
}

static void claim_all(struct pairer *p)
{
    count_entries(p, p->source);
    if (p->source->keyless)
        count_entries(p, p->source->keyless);
    visit_unpaired(p, claim_if_enabled);
    visit_unpaired(p, claim_if_disabled);
    for (uint32_t i = 0; i < p->directory->count; i++) {
        const struct record_item *record = &p->directory->at[i];
        struct name_slot *slot = is_claimable(record) ? email_of(p, record) : nullptr;
        /*
         * Index the email even if the user is already paired by name. If the write of that user's
         * externalId fails, the server would match a POST of another person with this email to the
         * user. would_take_over in plan.c relies on `holder` to prevent that POST.
         */
        if (slot && slot->holders == 0)
            slot->holder = i;
        if (slot)
            slot->holders += is_unclaimed(p, i);
    }
    visit_unpaired(p, claim_by_email);
}

static void note_sharers(struct pairer *p, const struct records *entries)
{
    for (uint32_t i = 0; entries && i < entries->count; i++) {
        const struct record_item *entry = &entries->at[i];
        if (entry->disabled)
            continue;
        uint8_t status =
            entry->doubt || entries != p->source ? PAIRING_UNREADABLE : PAIRING_ENABLED;
        struct name_slot *email = email_of(p, entry);
        name_of(p, entry)->sharers |= status;
        if (email)
            email->sharers |= status;
    }
}

static void find_sharers(struct pairer *p)
{
    bool is_indexed = false;
    for (uint32_t i = 0; i < p->directory->count; i++) {
        const struct record_item *record = &p->directory->at[i];
        if (!is_claimable(record) && (record->disabled || p->pairing->wanted[i] != RECORD_NONE))
            continue;
        if (!is_indexed) {
            note_sharers(p, p->source);
            note_sharers(p, p->source->keyless);
            is_indexed = true;
        }
        const struct name_slot *email = email_of(p, record);
        p->pairing->sharers[i] = name_of(p, record)->sharers | (email ? email->sharers : 0);
    }
}

/*
 * Ranks source users who want the same userName. An enabled user outranks a disabled one. Among
 * equals the current holder wins, so that the name does not move from run to run.
 */
static int rank_of(const struct pairer *p, uint32_t user)
{
    if (user == RECORD_NONE)
        return 0;
    const struct pair *pair = &p->pairing->of_source[user];
    bool holds = pair->stored != RECORD_NONE && pair->stored == pair->holder;
    const struct record_item *record = &p->source->at[user];
    if (((record->flaw || record->doubt) && !holds) ||
        (record->disabled && pair->stored == RECORD_NONE))
        return 0;
    return (record->disabled ? 1 : 4) + (pair->stored != RECORD_NONE) + holds;
}

/* On equal ranks the lower key wins, so that the result does not depend on the source's order. */
static bool outranks(const struct pairer *p, uint32_t user, uint32_t other)
{
    int rank = rank_of(p, user), other_rank = rank_of(p, other);
    if (rank != other_rank || rank == 0)
        return rank > other_rank;
    return strcmp(p->source->at[user].key, p->source->at[other].key) < 0;
}

static void award_names(struct pairer *p)
{
    struct pair *pairs = p->pairing->of_source;
    for (uint32_t i = 0; i < p->source->count; i++) {
        struct name_slot *slot = name_of(p, &p->source->at[i]);
        if (p->source->at[i].kind == RECORD_GROUP) {
            pairs[i].repeats_name = slot->winner != RECORD_NONE;
            slot->winner = i;
            continue;
        }
        pairs[i].holder = slot->holder;
        uint32_t loser = i;
        if (outranks(p, i, slot->winner)) {
            loser = slot->winner;
            slot->winner = i;
        }
        if (loser != RECORD_NONE)
            pairs[loser].outranked = true;
    }
}

/* Pairs the records with equal keys. Returns the number of pairs whose names are equal too. */
static size_t pair_by_key(struct pairer *p)
{
    size_t alike = 0;
    for (uint32_t i = 0; i < p->source->count; i++)
        p->pairing->of_source[i] =
            (struct pair){RECORD_NONE, RECORD_NONE, RECORD_NONE, .namesake = RECORD_NONE};
    for (uint32_t i = 0; i < p->directory->count; i++) {
        const struct record_item *record = &p->directory->at[i];
        uint32_t wanted = records_find(p->source, record->kind, bytes_of_text(record->key));
        p->pairing->wanted[i] = wanted;
        if (wanted == RECORD_NONE)
            continue;
        uint32_t *stored = &p->pairing->of_source[wanted].stored;
        alike += *stored == RECORD_NONE &&
                 strcmp(record->field[RECORD_NAME], p->source->at[wanted].field[RECORD_NAME]) == 0;
        /* If several directory records have the same key, pair the first active one. */
        if (*stored == RECORD_NONE || (p->directory->at[*stored].disabled && !record->disabled))
            *stored = i;
    }
    return alike;
}

bool pairing_init(struct pairing *pairing, const struct records *source,
                  const struct records *directory)
{
    pairing->of_source = calloc(source->count + 1, sizeof *pairing->of_source);
    pairing->wanted = calloc(directory->count + 1, sizeof *pairing->wanted);
    pairing->sharers = calloc(directory->count + 1, 1);
    if (!pairing->of_source || !pairing->wanted || !pairing->sharers)
        return false;
    struct pairer p = {.pairing = pairing, .source = source, .directory = directory};
    /*
     * Size the hash table. A record needs at most two slots, for its name and its email. Two paired
     * records with equal names need only two slots together. A third of the table stays free.
     */
    size_t names = 2 * ((size_t)source->count + directory->count) - 2 * pair_by_key(&p);
    names += source->keyless ? 2 * (size_t)source->keyless->count : 0;
    p.slots = names + names / 2 + 1;
    p.slot = calloc(p.slots, sizeof *p.slot);
    if (!p.slot)
        return false;
    if (index_names(&p))
        claim_all(&p);
    visit_unpaired(&p, find_obstacles);
    find_sharers(&p);
    award_names(&p);
    free(p.slot);
    return true;
}

void pairing_done(struct pairing *pairing)
{
    free(pairing->of_source);
    free(pairing->wanted);
    free(pairing->sharers);
}
