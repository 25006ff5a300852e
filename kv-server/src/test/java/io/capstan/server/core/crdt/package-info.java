@NullMarked
package io.capstan.server.core.crdt;

import org.jspecify.annotations.NullMarked;
