/*
 * PostgreSQL with prepared statements, as `pgbench -M prepared` uses them. The address is a
 * connection string. A request has a statement on its first line, and a parameter on each other.
 */
#include "tests/bench/peers/protocol.h"
#include "tests/bench/samples.h"

#include <postgresql/libpq-fe.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct postgres {
    PGconn *link;
    unsigned prepared; /* the number of steps */
    char answer[PROTOCOL_TEXT_BYTES];
};

static void *open_postgres(const char *address, int *ret_socket)
{
    struct postgres *pg = calloc(1, sizeof(*pg));
    if (pg == nullptr || PQstatus(pg->link = PQconnectdb(address)) != CONNECTION_OK)
        die(pg != nullptr ? PQerrorMessage(pg->link) : "memory");
    *ret_socket = PQsocket(pg->link);
    return pg;
}

static void send_postgres(void *connection, unsigned step, char *request)
{
    struct postgres *pg = connection;
    const char name[] = {(char)('a' + step), '\0'}, *statement = strsep(&request, "\n"), *values[4];
    int count = 0;
    while (request != nullptr && count < 4)
        values[count++] = strsep(&request, "\n");
    if (step == pg->prepared) {
        PQclear(PQprepare(pg->link, name, statement, 0, nullptr));
        pg->prepared++;
    }
    if (PQsendQueryPrepared(pg->link, name, count, values, nullptr, nullptr, 0) != 1)
        die(PQerrorMessage(pg->link));
}

static const char *receive_postgres(void *connection)
{
    struct postgres *pg = connection;
    if (PQconsumeInput(pg->link) != 1)
        die(PQerrorMessage(pg->link));
    while (!PQisBusy(pg->link)) {
        PGresult *result = PQgetResult(pg->link);
        if (result == nullptr)
            return pg->answer;
        const char *error = PQresultErrorMessage(result);
        snprintf(pg->answer, sizeof(pg->answer), "%s: %s %s", error[0] != '\0' ? error : "ok",
                 PQcmdStatus(result), PQntuples(result) > 0 ? PQgetvalue(result, 0, 0) : "");
        PQclear(result);
    }
    return nullptr;
}

const struct protocol protocol_postgres = {"postgres", open_postgres, send_postgres,
                                           receive_postgres};
