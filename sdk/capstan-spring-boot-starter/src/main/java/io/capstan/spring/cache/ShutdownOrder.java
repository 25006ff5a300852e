package io.capstan.spring.cache;

import java.util.HashSet;
import java.util.Set;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.context.ApplicationListener;
import org.springframework.context.event.ContextClosedEvent;

/**
 * A listener that makes the caches, and so the client, outlive the other beans. Any bean may call a
 * cached method while it is destroyed, but Spring knows of no dependency on the cache manager.
 */
final class ShutdownOrder implements ApplicationListener<ContextClosedEvent> {
  private final ConfigurableListableBeanFactory beans;
  private final String caches;

  ShutdownOrder(ConfigurableListableBeanFactory beans, String caches) {
    this.beans = beans;
    this.caches = caches;
  }

  @Override
  public void onApplicationEvent(ContextClosedEvent event) {
    Set<String> needed = new HashSet<>();
    addWithDependencies(caches, needed);
    String[] names = beans.getSingletonNames();
    // Spring destroys dependents in the order of registration, and otherwise the newest bean first.
    for (int i = names.length - 1; i >= 0; i--) {
      if (!needed.contains(names[i])) {
        beans.registerDependentBean(caches, names[i]);
      }
    }
  }

  @Override
  public boolean supportsAsyncExecution() {
    return false;
  }

  private void addWithDependencies(String name, Set<String> names) {
    if (names.add(name)) {
      for (String dependency : beans.getDependenciesForBean(name)) {
        addWithDependencies(dependency, names);
      }
    }
  }
}
