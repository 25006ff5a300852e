package bench.indexes;

import static java.nio.charset.StandardCharsets.US_ASCII;

import bench.KvAdapter;
import io.capstan.client.AsyncKeyspace;
import io.capstan.client.ScanRange;
import io.capstan.client.Scanner;
import io.capstan.v1.IndexQuery;
import io.capstan.v1.IndexValue;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ThreadLocalRandom;

/**
 * A keyspace of JSON rows with a random status and time, so that each put moves its row in the
 * index, and neighbors in the index are unrelated rows.
 *
 * @param queries whether a scan is replaced by a query for as many rows
 */
record Orders(AsyncKeyspace rows, boolean queries) implements KvAdapter {
  static final String INDEX = "by-status";
  static final List<String> FIELDS = List.of("/status", "/created");

  private static final int STATUSES = 10;
  private static final int TIMES = 1_000_000_000;

  @Override
  public void open(Map<String, String> properties) {}

  @Override
  public CompletionStage<?> put(byte[] key, byte[] letters) {
    ThreadLocalRandom random = ThreadLocalRandom.current();
    String fields =
        "{\"status\":\"s" + random.nextInt(STATUSES) + "\",\"created\":" + random.nextInt(TIMES);
    ByteBuffer json = ByteBuffer.wrap(letters.clone());
    json.put((fields + ",\"note\":\"").getBytes(US_ASCII));
    json.position(letters.length - 2).put("\"}".getBytes(US_ASCII));
    return rows.put(key, json.array());
  }

  @Override
  public CompletionStage<?> get(byte[] key) {
    return rows.get(key);
  }

  @Override
  public CompletionStage<?> scan(byte[] prefix, byte[] start, int count) {
    Scanner scanner =
        queries ? query(count) : rows.scan(ScanRange.prefix(prefix).from(start).limit(count));
    return scanner.nextPage().thenApply(page -> page.rows().isEmpty() ? null : page);
  }

  private Scanner query(int count) {
    ThreadLocalRandom random = ThreadLocalRandom.current();
    IndexQuery query =
        IndexQuery.newBuilder()
            .setIndex(INDEX)
            .addEqual(IndexValue.newBuilder().setText("s" + random.nextInt(STATUSES)))
            .setStart(
                IndexValue.newBuilder().setNumber(Integer.toString(random.nextInt(TIMES / 10 * 9))))
            .setLimit(count)
            .build();
    return rows.query(query, count, null);
  }

  @Override
  public void close() {}
}
