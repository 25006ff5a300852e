package io.capstan.server.storage.rocksdb;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.rocksdb.LiveFileMetaData;

/** The files of a store that are known to be corrupt, with the last error of each. Thread-safe. */
final class CorruptFiles {
  private static final Pattern FILE_NAME = Pattern.compile("/\\d+\\.sst");

  // Errors that name no file share the empty key.
  private final Map<String, String> errors = new ConcurrentHashMap<>();

  private volatile boolean mayRewrite = true;

  void add(String error) {
    Matcher name = FILE_NAME.matcher(error);
    errors.put(name.find() ? name.group() : "", error);
  }

  boolean isEmpty() {
    return errors.isEmpty();
  }

  Optional<String> anyError() {
    return errors.values().stream().findAny();
  }

  /** Forgets the errors that name none of the files. */
  void retain(List<LiveFileMetaData> files) {
    errors.keySet().retainAll(files.stream().map(LiveFileMetaData::fileName).toList());
  }

  /** Returns the files that errors name, or none if rewriting them is known not to work. */
  List<CorruptTable> rewritable(List<LiveFileMetaData> files) {
    return files.stream()
        .filter(file -> mayRewrite && errors.containsKey(file.fileName()))
        .map(CorruptTable::new)
        .toList();
  }

  void ruleOutRewrite() {
    mayRewrite = false;
  }

  void clear() {
    mayRewrite = true;
    errors.clear();
  }
}
