/** End-to-end tests with real processes, clients and faults. */
@NullMarked
package io.capstan.jepsen.e2e;

import org.jspecify.annotations.NullMarked;
