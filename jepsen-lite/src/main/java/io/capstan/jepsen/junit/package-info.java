/**
 * Test support for applications: a JUnit-managed cluster whose nodes can be partitioned, paused and
 * killed ({@link io.capstan.jepsen.junit.CapstanCluster}), and a linearizability checker for an
 * application's own operations ({@link io.capstan.jepsen.junit.ApplicationHistory}).
 */
@NullMarked
package io.capstan.jepsen.junit;

import org.jspecify.annotations.NullMarked;
