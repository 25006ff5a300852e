/** Clients that put a lab's cluster under load and record which writes were acknowledged. */
@NullMarked
package io.capstan.jepsen.lab.load;

import org.jspecify.annotations.NullMarked;
