@NullMarked
package io.capstan.client.transaction;

import org.jspecify.annotations.NullMarked;
