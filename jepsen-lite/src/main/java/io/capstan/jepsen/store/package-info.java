/** The interfaces through which the harness drives a store under test. */
@NullMarked
package io.capstan.jepsen.store;

import org.jspecify.annotations.NullMarked;
