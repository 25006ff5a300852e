/** The sequential model that judges a run. It shares no code with the server. */
@NullMarked
package io.capstan.sim.strong.model;

import org.jspecify.annotations.NullMarked;
