package io.capstan.spring.session;

import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * The settings of the session repository.
 *
 * @param enabled Whether to store HTTP sessions in Capstan. By default, they are if the application
 *     has Spring Session and no other session store.
 * @param keyspace Keyspace that stores the sessions. Applications that share it share their logins.
 */
@ConfigurationProperties("capstan.http-session")
record HttpSessionProperties(
    @Nullable Boolean enabled, @DefaultValue("spring-sessions") String keyspace) {}
