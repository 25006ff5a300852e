package io.capstan.spring;

import io.capstan.Capstan;
import io.capstan.KeyspaceSpec;
import io.capstan.Keyspaces;
import io.capstan.OutcomeUnknownException;
import io.capstan.RefusedException;
import io.capstan.UnavailableException;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.stream.Stream;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.support.AbstractBeanDefinition;

/**
 * A post-processor that waits for the cluster and ensures every {@link KeyspaceSpec} bean before
 * the client is injected anywhere. Of several clients, it handles only the primary one.
 */
final class ClusterInitializer implements BeanPostProcessor {
  private static final Log LOG = LogFactory.getLog(ClusterInitializer.class);

  private final ConfigurableListableBeanFactory beans;

  ClusterInitializer(ConfigurableListableBeanFactory beans) {
    this.beans = beans;
  }

  @Override
  public Object postProcessAfterInitialization(Object bean, String name) {
    if (bean instanceof Capstan client && isPrimary(name)) {
      try {
        initialize(client, beans.getBean(CapstanProperties.class).startupTimeout());
      } catch (RuntimeException e) {
        client.close(); // Spring does not destroy a bean whose creation failed
        throw e;
      }
    }
    return bean;
  }

  private boolean isPrimary(String name) {
    List<String> candidates =
        Stream.of(beans.getBeanNamesForType(Capstan.class, true, false))
            .filter(each ->
                !(beans.containsBeanDefinition(each)
                        && beans.getBeanDefinition(each)
                            instanceof AbstractBeanDefinition definition)
                    || definition.isDefaultCandidate())
            .toList();
    return candidates.contains(name)
        && (candidates.size() == 1 || beans.getMergedBeanDefinition(name).isPrimary());
  }

  /** Avoids {@link Capstan#connect}, which would fail on the minority side of a partition. */
  private void initialize(Capstan client, Duration timeout) {
    if (timeout.isZero()) {
      return;
    }
    Keyspaces keyspaces = client.keyspaces().within(timeout);
    Collection<KeyspaceSpec> specs = beans.getBeansOfType(KeyspaceSpec.class).values();
    LOG.info("Waiting up to " + timeout.toSeconds() + " s for the Capstan cluster");
    run("Cannot connect to Capstan", keyspaces::list);
    run("Cannot ensure the Capstan keyspaces", () -> keyspaces.ensure(specs));
  }

  private static void run(String problem, Runnable request) {
    try {
      request.run();
    } catch (UnavailableException | OutcomeUnknownException e) {
      throw new StartupException(
          problem,
          "Start a cluster with 'kv up', check capstan.seeds and capstan.tls.ca, or raise capstan.startup-timeout.",
          e);
    } catch (RefusedException e) {
      throw new StartupException(
          problem,
          "Check the user's credentials and roles, and compare the KeyspaceSpec beans with 'kv keyspace list'.",
          e);
    }
  }
}
