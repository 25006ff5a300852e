/**
 * The drivers of watches: subscriptions that poll each shard or node, and the polls that they
 * share.
 */
@NullMarked
package io.capstan.client.watch;

import org.jspecify.annotations.NullMarked;
