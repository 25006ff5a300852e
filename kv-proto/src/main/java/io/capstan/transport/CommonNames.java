package io.capstan.transport;

import java.security.cert.X509Certificate;
import java.util.Optional;
import javax.naming.InvalidNameException;
import javax.naming.ldap.LdapName;
import javax.naming.ldap.Rdn;

/** A parser of the common names (CN) in X.509 certificates. */
public final class CommonNames {
  private CommonNames() {}

  /** Returns the subject's common name, or the most specific one if there are several. */
  public static Optional<String> of(X509Certificate certificate) {
    try {
      return new LdapName(certificate.getSubjectX500Principal().getName())
          .getRdns().stream()
              .filter(part -> part.getType().equalsIgnoreCase("CN"))
              .map(Rdn::getValue)
              .filter(String.class::isInstance)
              .map(String.class::cast)
              .reduce((general, specific) -> specific);
    } catch (InvalidNameException e) {
      return Optional.empty();
    }
  }
}
