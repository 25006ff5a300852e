/**
 * Metrics and tracing listeners for {@link io.capstan.Capstan.Builder#listener}. Each requires the
 * library it is named after on the class path.
 */
@NullMarked
package io.capstan.observe;

import org.jspecify.annotations.NullMarked;
