/** Interfaces and settings shared by replicated logs and their state machines. */
@NullMarked
package io.capstan.server.strong.log;

import org.jspecify.annotations.NullMarked;
