/** The load of a web service on capstan-client. */
@NullMarked
package bench.web;

import org.jspecify.annotations.NullMarked;
