/** The {@code kv lab} command: long-running background tests that save one result line per seed. */
@NullMarked
package io.capstan.jepsen.lab;

import org.jspecify.annotations.NullMarked;
