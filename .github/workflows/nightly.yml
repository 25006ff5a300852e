name: Full suite

on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  list:
    runs-on: ubuntu-24.04
    outputs:
      parts: ${{ steps.list.outputs.parts }}
    steps:
      - uses: actions/checkout@v7
      - id: list
        run: echo "parts=$(.ci/full --list | jq -cnR '[inputs]')" >>"$GITHUB_OUTPUT"

  part:
    needs: list
    name: ${{ matrix.part }} ${{ matrix.java }}
    runs-on: ubuntu-24.04
    strategy:
      fail-fast: false
      matrix:
        part: ${{ fromJSON(needs.list.outputs.parts) }}
        java: [""] # the part's own choice
        include:
          - { part: unit, java: "17" }
          - { part: shards, java: "17" }
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0 # Earlier releases are built from the history.
      - uses: actions/setup-java@v6
        with:
          distribution: temurin
          java-version: |
            25
            17
      - uses: actions/setup-python@v6
        with:
          python-version-file: .python-version
      - uses: actions/setup-node@v6
        with:
          node-version: 26
      - name: Cache the libraries and the builds of earlier releases
        uses: actions/cache@v5
        with:
          path: |
            ~/.m2/repository/*
            !~/.m2/repository/.capstan-full
            ~/.cache/capstan/releases
          key: full-${{ matrix.part }}-${{ hashFiles('**/pom.xml', '.ci/support/old-release') }}
          restore-keys: full-${{ matrix.part }}-
      - if: contains(fromJSON('["operations", "kubernetes", "etcd", "scripts"]'), matrix.part)
        uses: mamba-org/setup-micromamba@v3
      - name: Run the part as root, with the next seeds and broken servers
        env:
          PART: ${{ matrix.part }}
          UNIT_JDK: ${{ matrix.java }}
          CHROMIUM: /usr/bin/google-chrome # preinstalled; Ubuntu's chromium package is a snap
        run: |
          first=$((GITHUB_RUN_NUMBER * 3))
          sudo env PATH="$PATH" JAVA_17_HOME="$JAVA_HOME_17_X64" JAVA_25_HOME="$JAVA_HOME_25_X64" \
            XDG_CACHE_HOME="$HOME/.cache" MAVEN_OPTS="-Dmaven.repo.local=$HOME/.m2/repository" \
            UNIT_JDK="$UNIT_JDK" CHROMIUM="$CHROMIUM" SEED_OFFSET=$((GITHUB_RUN_NUMBER * 10000)) \
            BROKEN_SEEDS="$first $((first + 1)) $((first + 2))" .ci/full "$PART"
      - if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: logs-${{ matrix.part }}${{ matrix.java }}
          include-hidden-files: true
          path: |
            .ci/out
            !.ci/out/programs
            **/target/*-reports
