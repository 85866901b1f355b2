name: Languages
description: Installs the releases of Python, Node.js, Go, Java, Maven and GCC that Debian 12 lacks.

runs:
  using: composite
  steps:
    - uses: mamba-org/setup-micromamba@v2
      with:
        environment-name: languages
        create-args: --channel conda-forge python=3.15 nodejs=26 openjdk=25 gcc_impl_linux-64=16
    # The programs are linked with Debian's libraries, so this compiler must not use its own.
    - shell: bash
      run: |
        bin=$MAMBA_ROOT_PREFIX/envs/languages/bin
        printf '#!/bin/sh\nexec %s --sysroot=/ "$@"\n' "$bin/x86_64-conda-linux-gnu-gcc" >/usr/local/bin/gcc
        chmod +x /usr/local/bin/gcc
        ln -s "$bin"/{python3,node,npm,npx,java,javac,jar,keytool} /usr/local/bin
    - uses: actions/setup-go@v6
      with:
        go-version-file: app/clients/go/go.mod
        cache: false
    - uses: stCarolas/setup-maven@v5
      with:
        maven-version: 3.10.3
