/** The Capstan binding for the Yahoo! Cloud Serving Benchmark (YCSB). */
@NullMarked
package io.capstan.ycsb;

import org.jspecify.annotations.NullMarked;
