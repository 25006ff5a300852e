/**
 * Commands that list, split and merge shards or reset their time, and the progress of replica
 * moves.
 */
@NullMarked
package io.capstan.client.shell.admin.shard;

import org.jspecify.annotations.NullMarked;
