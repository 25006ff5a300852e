@NullMarked
package io.capstan.server.strong.log;

import org.jspecify.annotations.NullMarked;
