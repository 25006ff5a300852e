package io.capstan.server.strong.raft;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.io.InputStream;
import java.net.URL;
import java.util.Collections;
import java.util.Enumeration;
import java.util.List;
import java.util.Objects;
import java.util.Set;

/** A second copy of the server's classes, with a Ratis that has other names or another version. */
final class AlteredRatis extends ClassLoader {
  private final Set<RatisMember> renamed;
  private final List<URL> versionFiles;

  private AlteredRatis(Set<RatisMember> renamed, List<URL> versionFiles) {
    super(AlteredRatis.class.getClassLoader());
    this.renamed = renamed;
    this.versionFiles = versionFiles;
  }

  static AlteredRatis renaming(Set<RatisMember> members) throws IOException {
    return new AlteredRatis(members, originalVersionFiles());
  }

  static AlteredRatis withVersionFiles(List<URL> files) {
    return new AlteredRatis(Set.of(), files);
  }

  static List<URL> originalVersionFiles() throws IOException {
    return Collections.list(
        AlteredRatis.class.getClassLoader().getResources(RatisInternals.VERSION_FILE));
  }

  @Override
  public Enumeration<URL> getResources(String name) throws IOException {
    return name.equals(RatisInternals.VERSION_FILE)
        ? Collections.enumeration(versionFiles)
        : super.getResources(name);
  }

  @Override
  protected synchronized Class<?> loadClass(String name, boolean resolve)
      throws ClassNotFoundException {
    boolean isRatis = name.startsWith("org.apache.ratis.") && !name.contains(".thirdparty.");
    if (!name.startsWith("io.capstan.server.") && (!isRatis || name.contains(".ratis.proto."))) {
      return super.loadClass(name, resolve);
    }
    Class<?> loaded = findLoadedClass(name);
    return loaded != null ? loaded : define(name);
  }

  private Class<?> define(String name) throws ClassNotFoundException {
    try (InputStream file = getResourceAsStream(name.replace('.', '/') + ".class")) {
      String text = new String(Objects.requireNonNull(file).readAllBytes(), ISO_8859_1);
      for (RatisMember member : renamed) {
        if (member.describe().contains(" in " + name + " ")) {
          text = text.replace(constant(member.memberName()), constant(member.memberName() + "2"));
        }
      }
      byte[] bytes = text.getBytes(ISO_8859_1);
      return defineClass(name, bytes, 0, bytes.length);
    } catch (IOException e) {
      throw new ClassNotFoundException(name, e);
    }
  }

  /** Returns the entry of a short name in a class file's constant pool. */
  private static String constant(String name) {
    return "\1\0" + (char) name.length() + name;
  }
}
