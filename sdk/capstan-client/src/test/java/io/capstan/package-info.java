@NullMarked
package io.capstan;

import org.jspecify.annotations.NullMarked;
