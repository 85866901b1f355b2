/* Folders with an authority for the cluster "a" and the certificates of nodes 1 to 3. */
#ifndef ROLLCALL_TESTS_NODE_CERTIFICATES_H
#define ROLLCALL_TESTS_NODE_CERTIFICATES_H

#include "raft/node/peers/tls.h"

struct folder {
    char path[64];
};

/* Standard output is closed: the commands that make certificates write there. */
struct folder folder_new(void);
void folder_free(struct folder folder);
/* "node-1/node.key" and the like; good until the next call. */
const char *path_in(struct folder folder, const char *name);
void copy_file(struct folder folder, const char *from, const char *to);

/* The files that node I's host has. */
struct host_files {
    char text[3][128];
    struct tls_files files;
};

void files_of(struct folder folder, int node, struct host_files *ret_host);
struct tls_keys *keys_of(struct folder folder, int node);

#endif
