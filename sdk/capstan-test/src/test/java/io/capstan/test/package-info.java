@NullMarked
package io.capstan.test;

import org.jspecify.annotations.NullMarked;
