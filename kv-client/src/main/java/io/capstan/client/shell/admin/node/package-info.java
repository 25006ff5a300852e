/** Commands that change the membership and the replication factor. */
@NullMarked
package io.capstan.client.shell.admin.node;

import org.jspecify.annotations.NullMarked;
