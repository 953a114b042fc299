name: Test

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: "0 3 * * *"

permissions:
  contents: read

jobs:
  test:
    strategy:
      fail-fast: false
      matrix:
        command: >-
          ${{ fromJSON(github.event_name == 'schedule' && '["bin/test --release"]' || '["bin/test", "bin/test --interop"]') }}
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    # The tests use Debian 12's etcd 3.4, and create mount and network namespaces.
    container:
      image: golang:1.26-bookworm
      options: --privileged --init --volume /tmp
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: 25
      # In a container, Maven's home is root's, and $HOME is another directory.
      - uses: actions/cache@v4
        with:
          path: |
            /root/.m2/repository
            ~/.cache/cetera/reference
          key: ${{ matrix.command }}-${{ hashFiles('**/pom.xml', 'bin/reference', 'lab/reference/**') }}
          restore-keys: ${{ matrix.command }}-
      - uses: actions/setup-node@v5
        with:
          node-version: 22
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - run: ${{ matrix.command }}
