@NullMarked
package io.capstan.client.shell.bulk.export;

import org.jspecify.annotations.NullMarked;
