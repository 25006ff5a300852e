/** Tests of server process management. */
@NullUnmarked
package io.capstan.jepsen.cluster;

import org.jspecify.annotations.NullUnmarked;
