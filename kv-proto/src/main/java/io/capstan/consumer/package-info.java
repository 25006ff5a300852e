/**
 * The row format of named consumers, and its rules, which the Java client and the HTTP API share
 * (protocols/consumers.md R33). This package uses no I/O, clocks, threads or randomness.
 */
@NullMarked
package io.capstan.consumer;

import org.jspecify.annotations.NullMarked;
