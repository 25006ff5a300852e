/**
 * The pure parts of the commit protocol (protocols/transactions.md R22): locks, and the steps of a
 * coordinator.
 */
@NullMarked
package io.capstan.server.core.transaction;

import org.jspecify.annotations.NullMarked;
