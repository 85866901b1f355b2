#include "app/connector/file/statuses.h"

#include "raft/base/json.h"

#include <string.h>

/* A value may have two meanings, as `yes` has in the columns `Active` and `Blocked`. */
static void count_value(struct statuses *statuses, const struct column *column, struct bytes text,
                        enum standing_meaning meaning, bool is_inactive)
{
    uint8_t key[1 + STANDING_WORD_BYTES_MAX] = {(uint8_t)('0' + meaning)};
    struct bytes word = standing_fold(text, key + 1);
    if (word.len == 0 || memchr(word.at, '\0', word.len))
        return;
    struct record_input value = {.key = bytes_of(key, 1 + word.len)};
    bool refuses_row = meaning == STANDING_UNKNOWN && !is_inactive;
    bool is_asked = refuses_row && statuses->refusing < STATUSES_MAX;
    uint32_t number = records_find(&statuses->values, RECORD_USER, value.key);
    if (number == RECORD_NONE) {
        if (!is_asked && statuses->values.count >= STATUSES_MAX)
            return;
        value.field[RECORD_NAME] = json_utf8_cut(csv_trim(text), STANDING_WORD_BYTES_MAX);
        number = records_add(&statuses->values, &value);
        if (number == RECORD_NONE)
            return;
        assert(number < ARRAY_LEN(statuses->at));
        statuses->at[number] = (struct statuses_item){.column = column, .meaning = meaning};
    }
    struct statuses_item *item = &statuses->at[number];
    item->rows += item->last_row != statuses->rows;
    item->last_row = statuses->rows;
    statuses->refusing += is_asked && !item->refuses_row;
    item->refuses_row |= is_asked;
}

/* A column such as `deleted_at` has a time for each person, and those are not statuses. */
static bool is_time(struct bytes text, enum standing_meaning meaning)
{
    return meaning != STANDING_UNKNOWN &&
           (day_read(text, DAY_ORDER_DMY) > DAY_BAD || day_read(text, DAY_ORDER_MDY) > DAY_BAD);
}

void statuses_add_row(struct statuses *statuses, const struct import_row *row,
                      const struct standing *standing,
                      const enum standing_meaning meanings[static CSV_FIELDS_MAX])
{
    statuses->rows++;
    for (uint32_t i = 0; i < row->cells; i++) {
        const struct cell *cell = &row->cell[i];
        if (meanings[i] != STANDING_SILENT && !is_time(cell->text, meanings[i]))
            count_value(statuses, cell->column, cell->text, meanings[i], standing->is_inactive);
    }
    if (standing->emptiness != STANDING_SILENT)
        count_value(statuses, nullptr, bytes_of_text(STANDING_EMPTY), standing->emptiness,
                    standing->is_inactive);
}

static struct bytes value_of(const struct statuses *statuses, uint32_t number)
{
    return bytes_of_text(statuses->values.at[number].field[RECORD_NAME]);
}

void statuses_put(struct writer *out, const struct statuses *statuses)
{
    json_begin(out, "statuses", '[');
    for (uint32_t i = 0, others = statuses->refusing; i < statuses->values.count; i++) {
        const struct statuses_item *item = &statuses->at[i];
        if (!item->refuses_row && others++ >= STATUSES_MAX)
            continue;
        json_begin(out, nullptr, '{');
        json_add_string(out, "value", value_of(statuses, i));
        json_add_string_or_null(out, "column",
                                bytes_of_text(item->column ? item->column->name : ""));
        json_add_u64(out, "rows", item->rows);
        json_add_string_or_null(out, "meaning", bytes_of_text(standing_name(item->meaning)));
        json_end(out, '}');
    }
    json_end(out, ']');
    json_begin(out, "unknown_statuses", '[');
    for (uint32_t i = 0; i < statuses->values.count; i++) {
        if (statuses->at[i].refuses_row)
            json_add_string(out, nullptr, value_of(statuses, i));
    }
    json_end(out, ']');
}

void statuses_done(struct statuses *statuses)
{
    records_done(&statuses->values);
}
