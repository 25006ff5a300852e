/** The commands that create, list, query and drop secondary indexes. */
@NullMarked
package io.capstan.client.shell.admin.index;

import org.jspecify.annotations.NullMarked;
