# Prints each test class of a module with the hashes of the test sources that it depends on:
#
#   io/capstan/PutTest HASH HASH...
#
# The input is a manifest ("HASH  PATH") of the module's test sources and of the shared test code.
# A file depends on each source file whose class name occurs in it, even in a comment or a string.
# JUnit loads extensions that resources name, so those files are dependencies of every class.
# Variables: root (the checkout) and module (its directory).

{
  path[NR] = substr($0, length($1) + 3)
  hash[NR] = $1
  if (path[NR] ~ /\.java$/) {
    name = path[NR]
    gsub(/^.*\/|\.java$/, "", name)
    named[name] = named[name] " " NR
  }
}

function read_references(file,    line, words, i, seen) {
  while ((getline line < (ENVIRON["root"] "/" path[file])) > 0) {
    for (i = split(line, words, /[^A-Za-z0-9_]+/); i > 0; i--) {
      if (words[i] in named && !seen[words[i]]++) references[file] = references[file] named[words[i]]
    }
  }
  close(ENVIRON["root"] "/" path[file])
}

# Adds the files of a list, and everything that they depend on, to the array reached.
function reach(list,    queue, count, next_one, more, i) {
  count = split(list, queue, " ")
  for (next_one = 1; next_one <= count; next_one++) {
    if (reached[queue[next_one]]++) continue
    for (i = split(references[queue[next_one]], more, " "); i > 0; i--) queue[++count] = more[i]
  }
}

END {
  for (file = 1; file <= NR; file++) {
    if (path[file] ~ /\.java$|\/META-INF\/services\/|\/junit-platform\.properties$/) read_references(file)
    if (path[file] !~ /\.java$/) resources = resources " " file
  }
  prefix = ENVIRON["module"] "/src/test/java/"
  for (file = 1; file <= NR; file++) {
    if (index(path[file], prefix) != 1 || path[file] !~ /(Test|IT)\.java$/) continue
    split("", reached)
    reach(file resources)
    printf "%s", substr(path[file], length(prefix) + 1, length(path[file]) - length(prefix) - 5)
    for (other = 1; other <= NR; other++) if (other in reached) printf " %s", hash[other]
    print ""
  }
}
