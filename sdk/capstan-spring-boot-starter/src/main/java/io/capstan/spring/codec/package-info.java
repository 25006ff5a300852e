/** The encodings that caches and HTTP sessions share. Internal. */
@NullMarked
package io.capstan.spring.codec;

import org.jspecify.annotations.NullMarked;
