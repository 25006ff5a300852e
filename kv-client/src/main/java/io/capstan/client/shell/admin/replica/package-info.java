/** Commands that compare and rebuild replicas. */
@NullMarked
package io.capstan.client.shell.admin.replica;

import org.jspecify.annotations.NullMarked;
