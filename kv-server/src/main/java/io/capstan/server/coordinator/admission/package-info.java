/**
 * Admission control and load measurement: in-flight limits, rate limits, hot keys and the slow
 * request log. {@link io.capstan.server.coordinator.admission.RequestAccounting} surrounds every
 * request.
 */
@NullMarked
package io.capstan.server.coordinator.admission;

import org.jspecify.annotations.NullMarked;
