@NullMarked
package io.capstan.client.shell.bulk.mapping;

import org.jspecify.annotations.NullMarked;
