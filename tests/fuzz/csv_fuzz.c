/*
 * Files for `rollcallctl import`: whatever they hold, all of it is read, to the end and not beyond,
 * and each line is a user that the directory takes, or has a reason. What a record of CSV says is
 * what is written again.
 */
#include "app/ctl/import/refused.h"
#include "app/shared/reader/source.h"

#include <stdlib.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void check_record(struct bytes text)
{
    static uint8_t store[CSV_RECORD_BYTES_MAX], again_store[CSV_RECORD_BYTES_MAX];
    static uint8_t written[3 * CSV_RECORD_BYTES_MAX], unguarded[CSV_RECORD_BYTES_MAX];
    static struct csv_record record, again;
    csv_read(text, ',', store, &record);
    if (record.len == 0 || record.len > text.len)
        abort();
    if (record.wrong != nullptr)
        return;
    struct writer out = writer_of(written, sizeof(written));
    for (uint32_t i = 0; i < record.fields; i++) {
        put_text(&out, i > 0 ? "," : "");
        csv_put_field(&out, record.field[i], CSV_GUARDED);
    }
    put_text(&out, "\r\n");
    if (writer_len(&out) > CSV_RECORD_BYTES_MAX)
        return;
    csv_read(writer_bytes(&out), ',', again_store, &again);
    if (again.wrong != nullptr || again.fields != record.fields || again.len != writer_len(&out))
        abort();
    for (uint32_t i = 0; i < record.fields; i++) {
        struct writer copy = writer_of(unguarded, sizeof(unguarded));
        if (!bytes_equal(csv_unguard_inner(csv_unguard(again.field[i]), &copy), record.field[i]))
            abort();
    }
}

static void check_lines(struct bytes text)
{
    static struct lines lines;
    static char refused[4096];
    struct line line;
    struct user_texts texts;
    char why[WHY_BYTES] = "";
    if (!lines_open(&lines, text, nullptr, false, why)) {
        if (why[0] == '\0')
            abort();
        return;
    }
    FILE *out = fmemopen(refused, sizeof(refused), "w");
    uint64_t rank = 0;
    while (lines_next(&lines, &line, &texts)) {
        if (line.rank <= rank || line.rank > lines.rank)
            abort();
        if (line.why[0] == '\0' ? !user_texts_valid(&texts) : refused_put(out, &lines, &line) == 0)
            abort();
        rank = line.rank;
    }
    fclose(out);
    if (lines.at != lines.text.len)
        abort();
}

static void check_file(struct bytes bytes)
{
    char why[WHY_BYTES];
    struct source source = {.text = bytes};
    if (source_decode(&source, nullptr, why))
        check_lines(source.text);
    source_done(&source);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    uint8_t *copy = malloc(size + 1); /* so that a byte beyond is noticed */
    if (copy == nullptr)
        return 0;
    if (size > 0) {
        memcpy(copy, data, size);
        copy = realloc(copy, size);
        check_record(bytes_of(copy, size));
        check_file(bytes_of(copy, size));
    }
    free(copy);
    return 0;
}
