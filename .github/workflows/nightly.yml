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
    timeout-minutes: 30
    strategy:
      fail-fast: false
      matrix:
        part: ${{ fromJSON(needs.list.outputs.parts) }}
        java: [""] # the part's own choice
        include:
          - { part: unit, java: "17" }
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
      - if: contains(fromJSON('["operations", "kubernetes", "etcd", "scripts"]'), matrix.part)
        uses: mamba-org/setup-micromamba@v3
      - name: Run the part as root, with the next three broken servers
        env:
          PART: ${{ matrix.part }}
          UNIT_JDK: ${{ matrix.java }}
          CHROMIUM: /usr/bin/google-chrome # preinstalled; Ubuntu's chromium package is a snap
        run: |
          first=$((GITHUB_RUN_NUMBER * 3))
          sudo env PATH="$PATH" JAVA_17_HOME="$JAVA_HOME_17_X64" JAVA_25_HOME="$JAVA_HOME_25_X64" \
            UNIT_JDK="$UNIT_JDK" CHROMIUM="$CHROMIUM" \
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
