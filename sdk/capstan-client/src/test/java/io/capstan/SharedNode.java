package io.capstan;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;

/**
 * Marks a test class that takes this JVM's shared node as a {@code TestNode} parameter. The class
 * finds only the empty keyspaces {@code strong} and {@code eventual}, and may create others. It
 * must not stop the node, change its shards or advance its clock.
 *
 * <p>These classes run last, so that the node starts only once. It has four shards, or as many as
 * the system property {@code capstan.shards} says. The full suite also uses 1 and 16.
 */
@Target(ElementType.TYPE)
@Retention(RetentionPolicy.RUNTIME)
@Tag("shared-node")
@Order(Integer.MAX_VALUE)
@interface SharedNode {}
