/** The stored state of named consumers, which capstan-client runs and {@code kv} administers. */
@NullMarked
package io.capstan.client.consumer;

import org.jspecify.annotations.NullMarked;
