package io.capstan.jepsen.lab.index;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import io.capstan.jepsen.checker.index.Task;
import io.capstan.v1.IndexDefinition;
import io.capstan.v1.IndexQuery;
import io.capstan.v1.IndexValue;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The groups of tasks, and the form of their rows and queries. */
enum Board {
  /** Tasks in all shards, which move in pairs. */
  SPREAD,
  /** Tasks under one hash tag, which move in pairs. */
  TAGGED,
  /** Tasks in all shards, which move alone. */
  UNPAIRED;

  static final String KEYSPACE = "tasks";

  /** The index that exists throughout a run. */
  static final IndexDefinition BY_STATUS = index("by-status", "/board", "/status", "/version");

  /** An index on an array, which is dropped and built again and again. */
  static final IndexDefinition BY_LABEL = index("by-label", "/labels", "/version");

  private static final Pattern ROW = Pattern.compile("\"task\":(\\d+),\"version\":(\\d+)");

  private static IndexDefinition index(String name, String... fields) {
    return IndexDefinition.newBuilder().setName(name).addAllFields(List.of(fields)).build();
  }

  String word() {
    return name().toLowerCase(Locale.ROOT);
  }

  byte[] key(int task) {
    return ((this == TAGGED ? "{" + word() + "}" : word()) + "/" + task).getBytes(UTF_8);
  }

  byte[] row(Task task) {
    return row(word(), task);
  }

  static byte[] row(String board, Task task) {
    return """
    {"task":%d,"version":%d,"board":"%3$s","status":"%4$s","labels":["%3$s","%3$s-%4$s"]}\
    """
        .formatted(task.number(), task.version(), board, task.status())
        .getBytes(UTF_8);
  }

  static Task task(byte[] row) {
    Matcher fields = ROW.matcher(new String(row, UTF_8));
    if (!fields.find()) {
      throw new IllegalStateException("the row is no task: " + new String(row, UTF_8));
    }
    return new Task(Integer.parseInt(fields.group(1)), Integer.parseInt(fields.group(2)));
  }

  /** Returns a query for the tasks with a status. Both indexes sort them alike. */
  IndexQuery.Builder query(IndexDefinition index, String status) {
    var query = IndexQuery.newBuilder().setIndex(index.getName());
    for (String value :
        index.equals(BY_STATUS) ? List.of(word(), status) : List.of(word() + "-" + status)) {
      query.addEqual(IndexValue.newBuilder().setText(value));
    }
    return this == TAGGED ? query.setTag(ByteString.copyFromUtf8(word())) : query;
  }
}
