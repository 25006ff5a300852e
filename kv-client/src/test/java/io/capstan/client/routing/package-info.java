/** Tests of replica selection. */
@NullMarked
package io.capstan.client.routing;

import org.jspecify.annotations.NullMarked;
