version: 2
updates:
  - package-ecosystem: maven
    directories: [/, /examples]
    schedule:
      interval: weekly
    groups:
      libraries:
        update-types: [minor, patch]
        # These determine stored formats and consensus, so each gets its own pull request.
        exclude-patterns: ["org.apache.ratis:*", "org.rocksdb:*"]
    ignore:
      - dependency-name: "io.capstan:*"
      # A replica's close can hang; see docs/internals/ratis.md.
      - dependency-name: "org.apache.ratis:*"
        versions: ["3.3.1"]

  - package-ecosystem: github-actions
    directory: /
    schedule:
      interval: weekly
    groups:
      actions:
        patterns: ["*"]

  - package-ecosystem: pip
    directory: /deploy/site
    schedule:
      interval: monthly
    groups:
      site:
        patterns: ["*"]
    ignore:
      # MkDocs 2 cannot run the site's theme or hooks.
      - dependency-name: mkdocs
        versions: [">=2"]
