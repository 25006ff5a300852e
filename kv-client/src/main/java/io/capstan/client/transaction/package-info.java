/**
 * Optimistic transactions: the read and write sets of an attempt, its requests, and the retry loop.
 * Rows are protocol messages here, which the published classes convert.
 */
@NullMarked
package io.capstan.client.transaction;

import org.jspecify.annotations.NullMarked;
