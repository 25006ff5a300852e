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

  void clear() {
    errors.clear();
  }
}
