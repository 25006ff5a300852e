/** Tests of the package. */
@NullMarked
package io.capstan.jepsen.network.proxy;

import org.jspecify.annotations.NullMarked;
