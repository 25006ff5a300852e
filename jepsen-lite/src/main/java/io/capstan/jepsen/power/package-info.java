/** Power failures: file systems on loop devices that lose or tear what was not synced. */
@NullMarked
package io.capstan.jepsen.power;

import org.jspecify.annotations.NullMarked;
