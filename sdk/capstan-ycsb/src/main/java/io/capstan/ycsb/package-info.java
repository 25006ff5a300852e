/** Capstan as a database for the Yahoo! Cloud Serving Benchmark. */
@NullMarked
package io.capstan.ycsb;

import org.jspecify.annotations.NullMarked;
