/** Change-history support that clients and servers share. */
@NullMarked
package io.capstan.history;

import org.jspecify.annotations.NullMarked;
