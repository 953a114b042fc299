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
        include: >-
          ${{ fromJSON(github.event_name == 'schedule'
          && '[{"command": "bin/test --release"}, {"command": "bin/test", "jdk": "newest"}]'
          || '[{"command": "bin/test"}, {"command": "bin/test --interop"}]') }}
    runs-on: ubuntu-24.04
    timeout-minutes: ${{ github.event_name == 'schedule' && 240 || 90 }}
    # The tests use Debian 12's etcd 3.4, and create mount and network namespaces.
    container:
      image: golang:1.27-bookworm
      options: --privileged --init --volume /tmp
    steps:
      - uses: actions/checkout@v6
        with:
          # The release tier builds the last released commit.
          fetch-depth: 0
      # A JDK is released every March and September, and builds of it exist a month later. JDK 25 is of September 2025.
      - id: newest
        if: matrix.jdk == 'newest'
        run: echo "jdk=$((25 + (($(date +%Y) - 2025) * 12 + $(date +%-m) - 10) / 6))" >>"$GITHUB_OUTPUT"
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: ${{ steps.newest.outputs.jdk || 25 }}
      # In a container, Maven's home is root's, and $HOME is another directory.
      - uses: actions/cache@v5
        with:
          path: |
            /root/.m2/repository
            ~/.cache/cetera
          key: ${{ matrix.command }}-${{ hashFiles('**/pom.xml', 'bin/install.sh', 'bin/reference', 'lab/reference/**') }}
          restore-keys: ${{ matrix.command }}-
      - uses: actions/setup-node@v6
        with:
          node-version: 26
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - run: ${{ matrix.command }}
