@NullMarked
package io.capstan.server.eventual.quorum;

import org.jspecify.annotations.NullMarked;
