/** The timing of optimistic writes under contention: when to try again, and when to give up. */
@NullMarked
package io.capstan.client.contention;

import org.jspecify.annotations.NullMarked;
