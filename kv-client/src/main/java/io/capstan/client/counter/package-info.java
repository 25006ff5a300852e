/** The running totals through which a client's additions to a CRDT counter share writes. */
@NullMarked
package io.capstan.client.counter;

import org.jspecify.annotations.NullMarked;
