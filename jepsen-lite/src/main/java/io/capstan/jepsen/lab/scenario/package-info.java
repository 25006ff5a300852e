/** The labs: long-running scenarios, each of which tests one claim per seed. */
@NullMarked
package io.capstan.jepsen.lab.scenario;

import org.jspecify.annotations.NullMarked;
