package io.capstan.spring.session;

import io.capstan.Codec;
import io.capstan.spring.codec.KeyText;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.springframework.session.FindByIndexNameSessionRepository;
import org.springframework.session.MapSession;
import org.springframework.session.PrincipalNameIndexResolver;

/** The encoding of session attributes. */
record AttributeCodec(Codec<Object> codec) {
  /** The attributes from which Spring Session derives the user's name. */
  static final Set<String> PRINCIPAL_ATTRIBUTES =
      Set.of(FindByIndexNameSessionRepository.PRINCIPAL_NAME_INDEX_NAME, "SPRING_SECURITY_CONTEXT");

  private static final Log LOG = LogFactory.getLog(AttributeCodec.class);

  byte[] encode(Object value) {
    return codec.encode(value);
  }

  /** Treats an undecodable attribute as absent, so that a deployment locks no user out. */
  Optional<Object> decode(Map<String, byte[]> attributes, String name) {
    try {
      return Optional.ofNullable(attributes.get(name)).map(codec::decode);
    } catch (RuntimeException e) {
      LOG.warn("Ignoring the undecodable session attribute '" + name + "': " + e);
      return Optional.empty();
    }
  }

  /** Returns the {@link SessionRow#principal} of a session with these attributes. */
  String principal(Map<String, byte[]> attributes) {
    MapSession session = new MapSession("");
    for (String name : PRINCIPAL_ATTRIBUTES) {
      decode(attributes, name).ifPresent(value -> session.setAttribute(name, value));
    }
    String user = new PrincipalNameIndexResolver<MapSession>().resolveIndexValueFor(session);
    return user == null ? "" : KeyText.of(user);
  }
}
