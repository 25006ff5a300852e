package io.capstan.spring.session;

import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * The settings of the session repository.
 *
 * @param enabled Whether to store HTTP sessions in Capstan if Spring Session is on the class path.
 * @param keyspace Keyspace that stores the sessions. Applications that share it share their logins.
 */
@ConfigurationProperties("capstan.http-session")
record HttpSessionProperties(
    @DefaultValue("true") boolean enabled, @DefaultValue("spring-sessions") String keyspace) {}
