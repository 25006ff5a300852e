/** Fixtures for tests that run real nodes. Other modules get them from this module's test jar. */
@NullMarked
package io.capstan.server.testing;

import org.jspecify.annotations.NullMarked;
