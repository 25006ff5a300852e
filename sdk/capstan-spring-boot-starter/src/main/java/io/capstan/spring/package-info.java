/** Spring Boot auto-configuration of the Capstan client. Its subpackages are internal. */
@NullMarked
package io.capstan.spring;

import org.jspecify.annotations.NullMarked;
