package io.capstan.backup.s3;

/**
 * A scope in which this module's class loader is the thread's context class loader. The SDK uses
 * that loader to find its HTTP client and its STS and SSO credential providers.
 */
final class PluginContext implements AutoCloseable {
  private final ClassLoader previous = Thread.currentThread().getContextClassLoader();

  PluginContext() {
    Thread.currentThread().setContextClassLoader(PluginContext.class.getClassLoader());
  }

  @Override
  public void close() {
    Thread.currentThread().setContextClassLoader(previous);
  }
}
