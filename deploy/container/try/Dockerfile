# The source tree, built, for a trial on any machine that has Docker. compose.yml builds and starts it.
# The image for production is ../Dockerfile.
# The demo needs Node.js, and the tutorial's receiver needs Python. Both images are built on Debian 13.
FROM docker.io/library/node:26-trixie-slim AS node

FROM docker.io/library/python:3.15-slim-trixie
COPY --from=node /usr/local/bin /usr/local/bin
COPY --from=node /usr/local/lib/node_modules /usr/local/lib/node_modules
WORKDIR /rollcall
COPY deploy/packages deploy/
RUN echo "Waiting for Debian's compiler, nginx and Redis to download and install. This takes minutes, once." && \
    apt-get update && apt-get install -y --no-install-recommends make libatomic1 && \
    deploy/packages build run examples demo && \
    apt-get clean && rm -rf /var/lib/apt/lists/* deploy
# A new volume takes the owner and mode of its mount point.
RUN useradd --uid 10001 --create-home --shell /bin/bash rollcall && \
    install -d -o rollcall -g rollcall . build && install -d -m 700 -o rollcall -g rollcall build/state /run/relay

USER rollcall
COPY --chown=rollcall:rollcall . .
# Git for Windows checks a symbolic link out as a text file. The build follows only this one.
RUN ln -sfn ../../../../app/clients/typescript/src deploy/examples/app/src/rollcall-client && \
    echo "Waiting for the compiler, and for npm to download the example's packages." && make all example

ENV PATH=/rollcall/build/release:$PATH LANG=C.UTF-8
ENTRYPOINT ["/rollcall/deploy/container/try/entry"]
CMD ["demo"]
