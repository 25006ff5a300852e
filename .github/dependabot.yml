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
      # Later versions do not run on JDK 17.
      - dependency-name: com.google.errorprone:error_prone_core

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
      # Later versions do not run on Debian 12's Python.
      - dependency-name: pymdown-extensions
        versions: [">=13"]
