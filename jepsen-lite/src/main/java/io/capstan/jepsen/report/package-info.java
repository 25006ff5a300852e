/** HTML, JSON and terminal reports of a run's results. */
@NullMarked
package io.capstan.jepsen.report;

import org.jspecify.annotations.NullMarked;
