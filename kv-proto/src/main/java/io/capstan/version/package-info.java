/**
 * Versions, which order the writes of one key: Raft log positions in STRONG keyspaces, and hybrid
 * logical clock stamps in EVENTUAL keyspaces. Versions are opaque to users, who only compare the
 * bytes for equality. This package reads no clock; times are passed as arguments.
 */
@NullMarked
package io.capstan.version;

import org.jspecify.annotations.NullMarked;
