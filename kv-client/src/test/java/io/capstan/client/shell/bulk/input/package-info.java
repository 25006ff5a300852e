@NullMarked
package io.capstan.client.shell.bulk.input;

import org.jspecify.annotations.NullMarked;
