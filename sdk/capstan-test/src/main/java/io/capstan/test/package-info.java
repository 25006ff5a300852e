/**
 * Clusters, faults and history checks for an application's tests; start with {@link
 * io.capstan.test.TestCluster}. The implementation is jepsen-lite, in a class loader of its own.
 */
@NullMarked
package io.capstan.test;

import org.jspecify.annotations.NullMarked;
