/**
 * The text of ordered values and tuple keys, which the Java client and the HTTP API must compute
 * identically. Applications store it, so it must never change; docs/guide/keys.md specifies it.
 */
@NullMarked
package io.capstan.tuple;

import org.jspecify.annotations.NullMarked;
