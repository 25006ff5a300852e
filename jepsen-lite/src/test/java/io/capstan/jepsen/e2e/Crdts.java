package io.capstan.jepsen.e2e;

import java.util.Map;
import java.util.Set;

/** Blocking calls on the CRDTs of one keyspace, in types that clients of all releases share. */
public interface Crdts extends AutoCloseable {
  Set<String> siblings(String key);

  /** Writes a sibling that replaces none. */
  void addSibling(String key, String value);

  /** Reads the siblings, and replaces them with one value. */
  void replaceSiblings(String key, String value);

  Set<String> elements(String key);

  void addElement(String key, String element);

  boolean removeElement(String key, String element);

  Map<String, String> fields(String key);

  void putField(String key, String field, String value);

  boolean removeField(String key, String field);

  long count(String key);

  void add(String key, long delta);

  void addOnce(String key, long delta, String requestId);

  @Override
  void close();
}
