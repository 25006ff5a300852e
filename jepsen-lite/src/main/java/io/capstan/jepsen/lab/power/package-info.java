/** The labs that switch off the power of a cluster and its backup disk. */
@NullMarked
package io.capstan.jepsen.lab.power;

import org.jspecify.annotations.NullMarked;
