package io.capstan.spring.codec;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.File;
import java.io.IOException;
import java.io.ObjectOutputStream;
import java.lang.annotation.Annotation;
import java.lang.reflect.Member;
import java.lang.reflect.Type;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.URL;
import java.nio.ByteBuffer;
import java.nio.charset.Charset;
import java.nio.file.FileSystems;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Currency;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.SimpleTimeZone;
import java.util.TimeZone;
import java.util.function.Function;
import java.util.regex.Pattern;
import javax.security.auth.x500.X500Principal;
import org.jspecify.annotations.Nullable;
import org.springframework.core.ConfigurableObjectInputStream;

/** The texts of JDK types, whose fields cannot be read. */
final class JdkKeys {
  private static final Pattern ESCAPE = Pattern.compile("%\\p{XDigit}{2}");

  /** A conversion to a text that is the same for exactly the equal values. */
  private record Rule<T>(Class<T> type, Function<T, Object> identity) {
    String apply(Object value) {
      return type.getSimpleName() + KeyText.quote(identity.apply(type.cast(value)).toString());
    }
  }

  private static final List<Rule<?>> RULES =
      List.of(
          new Rule<>(URI.class, JdkKeys::normalized),
          new Rule<>(Locale.class, JdkKeys::unambiguous),
          new Rule<>(Path.class, JdkKeys::location),
          new Rule<>(File.class, file -> foldedOnWindows(file.getPath())),
          new Rule<>(InetAddress.class, JdkKeys::digits),
          new Rule<>(InetSocketAddress.class, JdkKeys::endpoint),
          new Rule<>(Charset.class, Charset::name),
          new Rule<>(SimpleTimeZone.class, Object::toString),
          new Rule<>(TimeZone.class, zone -> zone.getID() + " " + zone.getRawOffset()),
          new Rule<>(X500Principal.class, name -> name.getName(X500Principal.CANONICAL)),
          new Rule<>(ByteBuffer.class, JdkKeys::remaining),
          new Rule<>(Member.class, Object::toString),
          new Rule<>(BitSet.class, Object::toString),
          new Rule<>(FileTime.class, Object::toString),
          new Rule<>(OptionalInt.class, Object::toString),
          new Rule<>(OptionalLong.class, Object::toString),
          new Rule<>(OptionalDouble.class, Object::toString));

  /**
   * The serialized form of a value. Values with the same form are equal, but not the reverse.
   *
   * @param hashesIdentity whether the value has parts whose hash codes differ between JVMs
   */
  record Serialized(String text, boolean hashesIdentity) {}

  private JdkKeys() {}

  /** Returns the text of a value, or null if no rule covers its class. */
  static @Nullable String text(Object value) {
    ClassLoader loader = KeyForm.declarerOfEquals(value).getClassLoader();
    if (value instanceof Annotation || (value instanceof Type && !(value instanceof Class))) {
      return loader == null ? "Type" + KeyText.quote(value.toString()) : null;
    } else if (loader != null && !loader.equals(ClassLoader.getPlatformClassLoader())) {
      return null;
    } else if (value.getClass().getName().equals("javax.naming.ldap.LdapName")) {
      return Ldap.text(value);
    }
    for (Rule<?> rule : RULES) {
      if (rule.type.isInstance(value)) {
        return rule.apply(value);
      }
    }
    return null;
  }

  /** Returns what equal URLs have in common. Their hosts may differ if they have one address. */
  static String withoutHost(URL url) {
    int port = url.getPort() < 0 ? url.getDefaultPort() : url.getPort();
    return Arrays.asList(url.getProtocol(), port, url.getFile(), url.getRef()).toString();
  }

  /** Returns empty if the value is not serializable, or compares state that this form omits. */
  static Optional<Serialized> serialized(Object value) {
    var bytes = new ByteArrayOutputStream();
    boolean[] hashesIdentity = {false};
    try (var out =
        new ObjectOutputStream(bytes) {
          {
            enableReplaceObject(true);
          }

          @Override
          protected Object replaceObject(Object part) {
            hashesIdentity[0] |= part instanceof Enum || part instanceof Currency;
            return part;
          }
        }) {
      out.writeObject(value);
    } catch (IOException notSerializable) {
      return Optional.empty();
    }
    if (!restores(bytes.toByteArray(), value)) {
      return Optional.empty();
    }
    String digest = KeyText.sha256(HexFormat.of().formatHex(bytes.toByteArray()));
    return Optional.of(new Serialized(digest, hashesIdentity[0]));
  }

  @SuppressWarnings("BanSerializableRead") // this process has just written the bytes
  private static boolean restores(byte[] bytes, Object value) {
    ClassLoader classes = value.getClass().getClassLoader();
    try (var in = new ConfigurableObjectInputStream(new ByteArrayInputStream(bytes), classes)) {
      return value.equals(in.readObject());
    } catch (IOException | ClassNotFoundException | RuntimeException unreadable) {
      return false;
    }
  }

  /** Normalizes the parts whose case {@link URI#equals} ignores, and the digits of the port. */
  private static String normalized(URI uri) {
    String text = uri.toString();
    if (uri.getScheme() != null) {
      text = lower(uri.getScheme()) + text.substring(uri.getScheme().length());
    }
    if (uri.getHost() != null) {
      String user = uri.getRawUserInfo() == null ? "" : uri.getRawUserInfo() + "@";
      String port = uri.getPort() < 0 ? "" : ":" + uri.getPort();
      int start = text.indexOf("//") + 2;
      String rest = text.substring(start + uri.getRawAuthority().length());
      text = text.substring(0, start) + user + lower(uri.getHost()) + port + rest;
    } else if (!uri.isOpaque() && uri.getRawAuthority() == null) {
      text = text.replaceFirst("^([^/?#]*:)?///(?!/)", "$1/"); // file:///a equals file:/a
    }
    return ESCAPE.matcher(text).replaceAll(escape -> escape.group().toUpperCase(Locale.ROOT));
  }

  private static Object unambiguous(Locale locale) {
    String start = locale.getLanguage() + locale.getCountry();
    return start.contains("_") || (start.isEmpty() && !locale.equals(Locale.ROOT))
        ? List.of(
            locale.getLanguage(), locale.getCountry(), locale.getVariant(), locale.toLanguageTag())
        : locale;
  }

  private static Object location(Path path) {
    return path.getFileSystem().equals(FileSystems.getDefault())
        ? foldedOnWindows(path.toString())
        : path + "\0" + path.toUri();
  }

  private static String foldedOnWindows(String path) {
    return File.separatorChar == '\\' ? lower(path) : path;
  }

  private static String digits(InetAddress address) {
    return HexFormat.of().formatHex(address.getAddress());
  }

  private static String endpoint(InetSocketAddress socket) {
    return (socket.isUnresolved() ? "?" + lower(socket.getHostName()) : digits(socket.getAddress()))
        + ":"
        + socket.getPort();
  }

  private static String remaining(ByteBuffer buffer) {
    byte[] bytes = new byte[buffer.remaining()];
    buffer.duplicate().get(bytes);
    return HexFormat.of().formatHex(bytes);
  }

  private static String lower(String text) {
    return text.toLowerCase(Locale.ROOT);
  }

  /** A separate class, so that the module {@code java.naming} is optional. */
  private static final class Ldap {
    static String text(Object name) {
      List<?> parts = ((javax.naming.ldap.LdapName) name).getRdns();
      return "LdapName"
          + parts.stream()
              .map(part -> KeyText.quote(part.toString().toUpperCase(Locale.ENGLISH)))
              .toList();
    }
  }
}
