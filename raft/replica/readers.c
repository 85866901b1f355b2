#include "raft/replica/readers.h"

#include "raft/replica/members/membership.h"

void readers_count(struct readers *readers, struct bytes account)
{
    size_t i = 0;
    while (i < READERS_NAMED && readers->at[i].count > 0 &&
           !bytes_equal(bytes_of_text(readers->at[i].account), account))
        i++;
    if (i < READERS_NAMED && readers->at[i].count == 0) {
        struct writer name = writer_of(readers->at[i].account, FSM_ACCOUNT_BYTES_MAX);
        put_raw(&name, account);
    }
    if (readers->at[i].count < UINT16_MAX)
        readers->at[i].count++;
}

void readers_tick(struct readers *readers, const struct driver *driver, struct admission *admission,
                  uint64_t now_ms)
{
    struct raft_status status = raft_status(driver->raft);
    for (size_t i = 0; i < ARRAY_LEN(readers->at) && readers->at[i].count > 0; i++) {
        struct peer_reads reads = {bytes_of_text(readers->at[i].account), readers->at[i].count};
        if (status.role == RAFT_LEADER)
            admission_count_reads(admission, &reads, now_ms);
        else if (status.leader_known && membership_format(driver) >= PEER_FORMAT_READS)
            driver_send(driver, status.leader, &(struct peer_control){PEER_READS, .reads = reads});
    }
    *readers = (struct readers){0};
}
