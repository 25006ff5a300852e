/**
 * Transactions across shards (protocols/transactions.md R22 to R24): coordination, participation
 * and recovery.
 */
@NullMarked
package io.capstan.server.coordinator.transaction;

import org.jspecify.annotations.NullMarked;
