/**
 * The {@code kv demo} command, which measures each consistency level on a temporary cluster in
 * three regions, isolates the leader, and checks the results against docs/guide/guarantees.md.
 */
@NullMarked
package io.capstan.jepsen.demo;

import org.jspecify.annotations.NullMarked;
