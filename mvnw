#!/bin/sh
# Runs the Maven release that this project is built with, whichever release is installed.
#
# The release is kept under ~/.m2/wrapper (MAVEN_USER_HOME moves it). When it is missing it is
# fetched once: from MVNW_REPOURL (the base URL of a Maven repository) when that is set, otherwise by
# the `mvn` on the PATH, so that its mirrors, proxies and credentials apply.
set -eu
version=3.10.3
cache="${MAVEN_USER_HOME:-$HOME/.m2}/wrapper/capstan"
home="$cache/apache-maven-$version"

fail() {
  echo "mvnw: $*" >&2
  exit 1
}

fetch() {
  mkdir -p "$cache"
  scratch=$(mktemp -d "$cache/fetch.XXXXXX")
  trap 'rm -rf "$scratch"' EXIT
  if [ -n "${MVNW_REPOURL-}" ]; then
    command -v curl >/dev/null || fail "curl is needed to fetch Maven from MVNW_REPOURL"
    command -v unzip >/dev/null || fail "unzip is needed to unpack Maven"
    curl -fsSL -o "$scratch/maven.zip" \
      "${MVNW_REPOURL%/}/org/apache/maven/apache-maven/$version/apache-maven-$version-bin.zip" ||
      fail "Maven $version is not at MVNW_REPOURL=$MVNW_REPOURL"
    unzip -q "$scratch/maven.zip" -d "$scratch"
  elif command -v mvn >/dev/null; then
    (cd "$scratch" && mvn -q -B org.apache.maven.plugins:maven-dependency-plugin:3.8.1:unpack \
      -Dartifact="org.apache.maven:apache-maven:$version:zip:bin" -DoutputDirectory="$scratch") >&2 ||
      fail "the installed mvn could not fetch Maven $version (see above)"
  else
    fail "Maven $version is not here yet. Install any Maven 3.6 or newer, or set MVNW_REPOURL to the base URL of a Maven repository, and run this again."
  fi
  chmod +x "$scratch/apache-maven-$version/bin/mvn"
  # If two first runs race, the second finds the first one's copy in place.
  mv "$scratch/apache-maven-$version" "$home" 2>/dev/null || [ -x "$home/bin/mvn" ] || fail "cannot write $home"
  rm -rf "$scratch"
  trap - EXIT
}

[ -x "$home/bin/mvn" ] || fetch
# Huge pages speed up javac and the tests, where Linux grants them on request.
if grep -qsF '[madvise]' /sys/kernel/mm/transparent_hugepage/enabled; then
  export MAVEN_OPTS="-XX:+UseTransparentHugePages ${MAVEN_OPTS-}"
  set -- -Dtest.jvm.extra=-XX:+UseTransparentHugePages "$@"
fi
exec "$home/bin/mvn" "$@"
