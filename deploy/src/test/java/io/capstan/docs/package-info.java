/** The generators of the reference pages that need the classes or files of several modules. */
@NullMarked
package io.capstan.docs;

import org.jspecify.annotations.NullMarked;
