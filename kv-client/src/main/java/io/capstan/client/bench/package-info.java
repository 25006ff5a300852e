/** Load generation and latency measurement through the public client. */
@NullMarked
package io.capstan.client.bench;

import org.jspecify.annotations.NullMarked;
