name: Gate

on:
  pull_request:
  push:
    branches: [main]

permissions:
  contents: read

concurrency:
  group: gate-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  gate:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0 # The gate lints the tests that changed since an earlier commit.
      - uses: actions/setup-java@v6
        with:
          distribution: temurin
          java-version: |
            17
            25
          cache: maven
      - uses: actions/setup-python@v6
        with:
          python-version-file: .python-version
      - uses: actions/setup-node@v6
        with:
          node-version: 26
      - run: JAVA_17_HOME="$JAVA_HOME_17_X64" JAVA_25_HOME="$JAVA_HOME_25_X64" bash .ci/run
      - if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: logs
          include-hidden-files: true
          path: |
            .ci/out
            !.ci/out/programs
            **/target/*-reports

  quick-start:
    name: ${{ matrix.os }}, Java ${{ matrix.java }}
    runs-on: ${{ matrix.os }}
    timeout-minutes: 40
    strategy:
      fail-fast: false
      matrix:
        include:
          - { os: ubuntu-24.04, java: 25 }
          - { os: macos-15, java: 17 }
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-java@v6
        with:
          distribution: temurin
          java-version: ${{ matrix.java }}
          cache: maven
      - run: ./mvnw -B verify
      - name: Run a cluster and the demo with the system's Bash, which is 3.2 on macOS
        if: ${{ !cancelled() }}
        run: |
          /bin/bash kv up
          /bin/bash kv put greeting hello
          test "$(/bin/bash kv get greeting)" = hello
          /bin/bash kv down
          /bin/bash kv demo
      - if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: logs-${{ matrix.os }}
          path: "**/target/*-reports"
