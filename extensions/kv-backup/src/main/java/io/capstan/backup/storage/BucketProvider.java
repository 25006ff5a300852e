package io.capstan.backup.storage;

import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The service interface of an object storage client. */
public interface BucketProvider {
  /**
   * Creates a client for a bucket, or throws a usage error.
   *
   * @param endpoint the service's URL, or null to take it from the environment
   * @param region the bucket's region, or null to take it from the environment
   */
  Bucket open(
      BucketUrl url,
      @Nullable String endpoint,
      @Nullable String region,
      Map<String, String> environment);
}
