/** The steps of the lab {@code regions}. */
@NullMarked
package io.capstan.jepsen.lab.region;

import org.jspecify.annotations.NullMarked;
