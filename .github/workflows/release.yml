name: Release

on:
  push:
    tags: ["v0.[0-9]+.[0-9]+"]

permissions:
  contents: write

jobs:
  release:
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-java@v6
        with:
          distribution: temurin
          java-version: | # The last one is the default, and builds the release.
            25
            17
      - uses: actions/setup-python@v6
        with:
          python-version-file: .python-version
      - uses: actions/setup-node@v6
        with:
          node-version: 26
      - run: deploy/release/build "$RUNNER_TEMP/release"
      - run: .ci/scenarios/archive "$RUNNER_TEMP/release"
      - run: JAVA_17_HOME="$JAVA_HOME_17_X64" JAVA_25_HOME="$JAVA_HOME_25_X64" bash .ci/run
      - name: Create a draft release
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          version=${GITHUB_REF_NAME#v}
          gh release create "$GITHUB_REF_NAME" --draft --verify-tag --title "Capstan $version" \
            --notes "CHANGELOG.md in the archive lists the changes." \
            "$RUNNER_TEMP"/release/{"capstan-$version".{tar.gz,cdx.json},"capstan-client-$version.jar",SHA256SUMS}
