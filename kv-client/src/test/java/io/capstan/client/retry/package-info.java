/** Tests of retries, backoff and deadlines. */
@NullMarked
package io.capstan.client.retry;

import org.jspecify.annotations.NullMarked;
