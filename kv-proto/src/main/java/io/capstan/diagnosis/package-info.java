/**
 * The interpretation of the nodes' status reports: what is wrong, what has happened, and what
 * requests cost. The console and {@code kv} share this code, so that they agree. Pure.
 */
@NullMarked
package io.capstan.diagnosis;

import org.jspecify.annotations.NullMarked;
