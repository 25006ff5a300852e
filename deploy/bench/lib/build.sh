# shellcheck shell=bash
# shellcheck disable=SC2034,SC2154 # Variables are shared with the other files that compare sources.
# Builds Capstan, the harness and the adapters. The caller sets $work to a scratch directory.

home=$(cd "$(dirname "${BASH_SOURCE[0]}")/../../.." && pwd)
bench=$home/deploy/bench
cache=${XDG_CACHE_HOME:-$HOME/.cache}/capstan/bench
java=${JAVA_HOME:+$JAVA_HOME/bin/}java
javac=${JAVA_HOME:+$JAVA_HOME/bin/}javac

say() {
  printf '%s [%d:%02d] %s\n' "${0##*/}" $((SECONDS / 60)) $((SECONDS % 60)) "$1" >&2
}

# fail STATUS MESSAGE
fail() {
  echo "${0##*/}: $2" >&2
  exit "$1"
}

# check_number NAME VALUE MIN MAX
check_number() {
  if ! [[ $2 =~ ^(0|[1-9][0-9]{0,8})$ ]] || [ "$2" -lt "$3" ] || [ "$2" -gt "$4" ]; then
    fail 2 "$1 must be a whole number from $3 to $4, not '$2'"
  fi
}

# require PROGRAM ADVICE
require() {
  command -v "$1" >/dev/null || fail 3 "$1 was not found; $2"
}

# compile OUTPUT CLASS_PATH SOURCE...
compile() {
  "$javac" -J-XX:TieredStopAtLevel=1 -J-XX:+UseSerialGC -proc:none -nowarn -encoding UTF-8 \
    -d "$1" -cp "$2" "${@:3}" >&2 || fail 3 "cannot compile ${3%/*}; see above"
}

# Builds the working tree if it is stale, then the harness, into $work/harness. The harness gets
# only the libraries that it needs, so that no other jar of Capstan reaches a store's client.
build_harness() {
  local sources=$bench/harness/src/main/java/bench
  "$home/kv" version >/dev/null || fail 3 "cannot build the working tree; see above"
  mkdir -p "$work/harness"
  cp "$home"/deploy/target/dist/lib/{HdrHistogram,jackson-core,jspecify,picocli}-*.jar \
    "$work/harness"
  compile "$work/harness" "$work/harness/*" "$sources"/*.java "$sources"/{http,report}/*.java
}

harness_path() {
  echo "$work/harness:$work/harness/*"
}

resolve_commit() {
  git -C "$home" rev-parse --verify --quiet "$1^{commit}" ||
    fail 2 "'$1' is not a commit of this repository; a shallow clone may need git fetch --unshallow"
}

# build_sdk TREE OUTPUT: collects the classes of capstan-client and the YCSB binding.
build_sdk() {
  [ -n "${KV_NO_BUILD:-}" ] ||
    (cd "$1" && ./mvnw -q -B -Denforcer.skip -pl sdk/capstan-client,sdk/capstan-ycsb -am compile >&2) ||
    fail 3 "cannot build the client libraries; see above"
  mkdir -p "$2"
  cp -R "$1"/sdk/capstan-{client,ycsb}/target/classes/. "$2" ||
    fail 3 "the client libraries are not built; unset KV_NO_BUILD"
}

# build_commit HASH: leaves that commit's kv, lib/ and, from release 3, sdk/ in $cache/capstan-HASH.
build_commit() {
  local tree=$work/source entry=$cache/capstan-$1 staged
  [ ! -d "$entry" ] || return 0
  say "building commit ${1:0:8}, once"
  mkdir -p "$tree" "$cache"
  git -C "$home" archive "$1" | tar -x -m -C "$tree"
  KV_NO_BUILD='' "$tree/kv" version >/dev/null || fail 3 "cannot build commit ${1:0:8}; see above"
  staged=$(mktemp -d "$cache/partial.XXXXXX")
  mv "$tree/kv" "$tree/deploy/target/dist/lib" "$staged"
  [ ! -d "$tree/sdk/capstan-ycsb" ] || KV_NO_BUILD='' build_sdk "$tree" "$staged/sdk"
  publish "$staged" "$entry"
  rm -rf "$tree"
}

# publish STAGED FINAL: renames a cache entry atomically, unless a concurrent run has created it.
publish() {
  mv -T "$1" "$2" 2>/dev/null || rm -rf "$1"
}

# build_capstan SIDE [HASH]: creates $work/SIDE with the kv, lib/ and adapter/ of a commit, or of the
# working tree. The working tree's files are copied, so that a rebuild cannot affect the run.
build_capstan() {
  local target=$work/$1
  mkdir -p "$target"
  if [ -n "${2:-}" ]; then
    build_commit "$2"
    ln -s "$cache/capstan-$2"/* "$target"
  else
    cp -pR "$home/kv" "$home/deploy/target/dist/lib" "$target"
  fi
  compile "$target/adapter" "$target/lib/*:$(harness_path)" \
    "$bench"/harness/src/main/java/bench/capstan/*.java
}

# add_sdk SIDE [HASH]: adds sdk/ and the web service's adapter to what build_capstan created.
add_sdk() {
  [ -n "${2:-}" ] || build_sdk "$home" "$work/$1/sdk"
  [ -d "$work/$1/sdk" ] || fail 2 "commit ${2:0:8} has no capstan-client; use release 3 or later"
  compile "$work/$1/adapter" "$(class_path "$1"):$(harness_path)" \
    "$bench"/harness/src/main/java/bench/web/*.java
}

# fetch_libraries NAME: links $work/NAME/lib to the jars of peers/libraries/NAME/pom.xml.
fetch_libraries() {
  local pom=$bench/peers/libraries/$1/pom.xml entry staged
  entry=$cache/$1-$(cksum <"$pom" | cut -d' ' -f1)
  if [ ! -d "$entry" ]; then
    say "downloading the libraries of $1, once"
    mkdir -p "$cache"
    staged=$(mktemp -d "$cache/partial.XXXXXX")
    "$home/mvnw" -q -B -f "$pom" -DincludeScope=runtime -DoutputDirectory="$staged" \
      org.apache.maven.plugins:maven-dependency-plugin:3.11.0:copy-dependencies >&2 ||
      fail 3 "cannot download the libraries of $1; see above"
    publish "$staged" "$entry"
  fi
  mkdir -p "$work/$1"
  ln -s "$entry" "$work/$1/lib"
}

# build_peer NAME: creates $work/NAME with the lib/ and adapter/ of another store.
build_peer() {
  [ ! -d "$work/$1" ] || return 0
  fetch_libraries "$1"
  compile "$work/$1/adapter" "$work/$1/lib/*:$(harness_path)" \
    "$bench/peers/src/main/java/bench/$1"/*.java
}

# class_path NAME: prints the class path of what build_capstan or build_peer created.
class_path() {
  echo "$work/$1/adapter:$work/$1/sdk:$work/$1/lib/*"
}
