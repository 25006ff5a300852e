@NullMarked
package io.capstan.server.strong.apply;

import org.jspecify.annotations.NullMarked;
