/** What clients and servers both do with the changes of a history. */
@NullMarked
package io.capstan.history;

import org.jspecify.annotations.NullMarked;
