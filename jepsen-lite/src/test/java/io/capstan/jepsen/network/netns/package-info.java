/** Tests of the package. */
@NullMarked
package io.capstan.jepsen.network.netns;

import org.jspecify.annotations.NullMarked;
