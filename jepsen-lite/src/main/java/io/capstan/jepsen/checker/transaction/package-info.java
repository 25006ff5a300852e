/**
 * Checkers for multi-key transactions, based on the dependency graphs of Adya (1999) and on their
 * inference from client observations in Elle (Kingsbury and Alvaro 2020).
 */
@NullMarked
package io.capstan.jepsen.checker.transaction;

import org.jspecify.annotations.NullMarked;
