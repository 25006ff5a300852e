/** Tests of the wire format, which must stay compatible. */
@NullMarked
package io.capstan.wire;

import org.jspecify.annotations.NullMarked;
