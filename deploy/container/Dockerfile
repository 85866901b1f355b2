# All parts of one host. `make image` builds this from the top of the tree; docs/operate/container.md says how to run it.
ARG BASE=docker.io/library/debian:13-slim

FROM $BASE AS build
WORKDIR /src
COPY deploy/packages deploy/
RUN apt-get update && apt-get install -y --no-install-recommends make && deploy/packages build
COPY . .
# Git for Windows checks a symbolic link out as a text file. `make install` follows only this one.
RUN ln -sfn ../../../../app/clients/typescript/src deploy/examples/app/src/rollcall-client
# The names of the libraries' packages differ between releases of Debian, so dpkg is asked for them.
# Only tests need machine code in the objects, because the programs are optimised when they are linked.
RUN make install LTO=yes DESTDIR=/out CFLAGS='-g0 -fno-fat-lto-objects' && \
    install -D -t /out/usr/local/share/rollcall/deploy/container deploy/container/entry deploy/container/*.sh && \
    objdump -p /out/usr/local/bin/* | awk '$1 == "NEEDED" { print "*/" $2 }' | sort -u | \
        xargs dpkg -S | cut -d: -f1 | sort -u >/out/libraries && \
    ln -s ../share/rollcall/deploy/container/entry /out/usr/local/bin/rollcall-container && \
    cp deploy/packages /out

FROM $BASE
COPY --from=build /out/packages /out/libraries /tmp/
# `make image` passes the time, so that the engine's cache never keeps security updates out. The base may be old too.
ARG PACKAGES_AS_OF
# A new volume takes the mode of its mount point, so any user can create its private folder there.
RUN apt-get update && DEBIAN_FRONTEND=noninteractive apt-get upgrade -y && \
    /tmp/packages run && xargs apt-get install -y --no-install-recommends age rclone </tmp/libraries && \
    apt-get clean && rm -rf /tmp/* /var/lib/apt/lists/* && \
    groupadd --gid 10001 rollcall && useradd --uid 10001 --gid rollcall --home-dir /data rollcall && \
    install -d -m 1777 /data /backups /nodes/1 /nodes/2 /nodes/3 /nodes/4 /nodes/5
COPY --from=build /out/usr/local /usr/local

ENV ROLLCALL_SOCKET=/data/node/raft.sock
USER 10001:10001
VOLUME /data
WORKDIR /data
EXPOSE 8080
# A large node may load for as long as the entry waits for it. The first success ends that period.
HEALTHCHECK --interval=10s --timeout=6s --start-period=1h \
    CMD ["/usr/local/share/rollcall/deploy/container/entry", "health"]
ENTRYPOINT ["/usr/local/share/rollcall/deploy/container/entry"]
CMD ["serve"]
