@NullMarked
package io.capstan.client.shell.bulk.load;

import org.jspecify.annotations.NullMarked;
