package io.capstan.jepsen.junit;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/**
 * Starts a cluster of local server processes before the tests of a class, and stops it afterwards.
 * Test and lifecycle methods receive the cluster by declaring a parameter of type {@link
 * FaultyCluster}.
 *
 * <p>By default, the tests of the class run sequentially on the same cluster, and data persists
 * between them. Before each test, all faults are healed and all nodes are running. If a test fails,
 * the nodes' logs are kept, and their location is attached to the failure.
 *
 * <p>Requires a Unix-like system, and {@code kv-server} on the class path, which is a dependency of
 * this module.
 */
@Documented
@Inherited
@Target(ElementType.TYPE)
@Retention(RetentionPolicy.RUNTIME)
@ExtendWith(ClusterExtension.class)
@Execution(ExecutionMode.SAME_THREAD)
public @interface CapstanCluster {
  /** The number of nodes, which are named {@code n1}, {@code n2} and so on. */
  int nodes() default 3;

  /**
   * The regions, such as {@code eu,us,ap} with one node each, or {@code eu=3,us=3}. This replaces
   * {@link #nodes}, and delays the traffic between regions like {@code kv up --regions}.
   */
  String regions() default "";

  /**
   * The number of STRONG shards, from 1 to 64. The cluster is split before the first test, so that
   * the application meets the behavior of a cluster that has grown. One node can run several
   * shards.
   */
  int shards() default 1;

  /**
   * Settings for every node, each written as {@code key=value}. See
   * docs/reference/configuration.md.
   */
  String[] settings() default {};

  /** Whether to start a new cluster for each test, which takes a few seconds each time. */
  boolean freshForEachTest() default false;

  /**
   * Whether tests may hang and slow down disks, which requires Linux and a C compiler named {@code
   * cc}.
   */
  boolean diskFaults() default false;
}
