#include "tests/rot/blocks.h"

#include "raft/base/crc32c.h"
#include "raft/redis/blocks.h"
#include "tests/unit/raft/redis/rig.h"

#include <stdio.h>

struct trial {
    struct snapshots_rig *rig;
    struct fake_db past, good;
    struct bytes key, field;
    uint64_t stride, damages, missed;
};

/* Replaces the block, or removes it if `value.at` is nullptr. A forged one has a fitting checksum,
 * so it may pass for a later version's. */
static void try(struct trial *trial, const char *what, struct bytes value, bool is_forged)
{
    struct snapshots_rig *rig = trial->rig;
    if (value.at != nullptr)
        fake_db_set(&rig->store.db, trial->key, trial->field, value);
    else
        (void)fake_db_delete(&rig->store.db, trial->key, trial->field);
    enum snapshots_found found = snapshots_rig_next_process(rig);
    rig->lost = 0;
    for (int poll = 0; poll < 8; poll++)
        snapshots_rig_poll(rig);
    trial->damages++;
    if (rig->lost != 1 ||
        (found != SNAPSHOTS_DAMAGED && !(is_forged && found == SNAPSHOTS_NEWER))) {
        trial->missed++;
        printf("SILENT: %s, %.*s field %.*s\n", what, (int)trial->key.len, trial->key.at,
               (int)trial->field.len, trial->field.at);
    }
    fake_store_restore(&rig->store, &trial->good);
    snapshots_rig_resume(rig);
}

static void damage_block(struct trial *trial, struct bytes block, struct bytes neighbour)
{
    uint8_t copy[2 * BLOCK_BYTES];
    struct bytes earlier;
    assert(block.len <= sizeof(copy));
    try(trial, "a block is missing", (struct bytes){0}, false);
    try(trial, "a block has another's rows", neighbour, false);
    if (fake_db_get(&trial->past, trial->key, trial->field, &earlier) &&
        !bytes_equal(earlier, block))
        try(trial, "a block has its earlier rows", earlier, false);
    for (size_t len = 0; len < block.len; len += trial->stride)
        try(trial, "a block is cut", bytes_of(block.at, len), false);
    for (size_t bit = 0, rows = block.len - 4; bit < 8 * block.len; bit += trial->stride) {
        memcpy(copy, block.at, block.len);
        copy[bit / 8] ^= 1u << bit % 8;
        try(trial, "a bit is flipped", bytes_of(copy, block.len), false);
        struct writer checksum = writer_of(copy + rows, 4);
        put_u32(&checksum, crc32c(0, bytes_of(copy, rows)));
        if (bit / 8 < rows)
            try(trial, "a bit is flipped under a new checksum", bytes_of(copy, block.len), true);
    }
}

uint64_t rot_blocks(uint64_t stride, uint64_t *ret_damages)
{
    static struct trial trial;
    struct snapshots_rig *rig = snapshots_rig_with_history();
    trial = (struct trial){.rig = rig, .key = bytes_of_text(EVENTS), .stride = stride};
    /* The second save splits the block of the first, which then overlaps with its successor. */
    for (int save = 0; save < 2; save++) {
        snapshots_rig_create(rig, BLOCK_ROWS + 2);
        bool is_saved = snapshots_rig_save(rig);
        assert(is_saved);
        fake_db_copy(save == 0 ? &trial.past : &trial.good, &rig->store.db);
    }
    const struct fake_hash *hash = fake_db_find(&trial.good, trial.key);
    struct bytes neighbour;
    bool found = fake_db_get(&trial.good, bytes_of_text(REPLIES), bytes_of_text("0"), &neighbour);
    assert(found && hash->count == 2);
    for (const struct fake_field *field = hash->field; field < hash->field + hash->used; field++) {
        if (field->name.at == nullptr)
            continue;
        trial.field = fake_text_bytes(&field->name);
        damage_block(&trial, fake_text_bytes(&field->value), neighbour);
        neighbour = fake_text_bytes(&field->value);
    }
    fake_db_clear(&trial.past);
    fake_db_clear(&trial.good);
    snapshots_rig_free(rig);
    *ret_damages = trial.damages;
    return trial.missed;
}
