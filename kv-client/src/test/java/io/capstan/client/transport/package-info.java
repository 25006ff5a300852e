/** Tests of the streams to nodes. */
@NullMarked
package io.capstan.client.transport;

import org.jspecify.annotations.NullMarked;
