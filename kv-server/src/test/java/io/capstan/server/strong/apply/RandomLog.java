package io.capstan.server.strong.apply;

import com.google.protobuf.ByteString;
import io.capstan.limits.Limits;
import io.capstan.log.v1.Command;
import io.capstan.log.v1.DeleteRange;
import io.capstan.log.v1.ShardEntry;
import io.capstan.log.v1.Write;
import io.capstan.runtime.Randoms;
import io.capstan.server.core.Commands;
import io.capstan.server.core.SessionTable;
import java.util.ArrayList;
import java.util.List;
import java.util.random.RandomGenerator;

/**
 * A deterministic generator of random logs, starting at index 1. A log has writes of every kind on
 * a few keys, retries, outcome lookups, invalid request ids, keyspace drops, TTLs and leader clock
 * jumps. Its last entry always writes a row.
 */
final class RandomLog {
  private static final int KEYS = 8;

  /** Too large for the outcome of a get-and-set. */
  private static final String LARGE = "x".repeat(Limits.OLD_VALUE_BYTES_MAX + 1);

  private static final String[] VALUES = {"1", "-7", "9223372036854775807", "text", "", LARGE};

  private final RandomGenerator random;
  private final List<Client> clients = new ArrayList<>();
  private final List<ShardEntry> entries = new ArrayList<>();
  private long clockMillis = 1_000_000;
  private int keyspace = 1;

  private RandomLog(long seed) {
    random = Randoms.seeded(seed);
  }

  static List<ShardEntry> of(long seed, int entries) {
    RandomLog log = new RandomLog(seed);
    for (int i = 1; i < entries; i++) {
      log.addEntry();
    }
    log.addRow();
    return log.entries;
  }

  private static final class Client {
    final long session;
    final List<Command> sent = new ArrayList<>();
    long firstIncomplete = 1;

    Client(long session) {
      this.session = session;
    }
  }

  private void addEntry() {
    ShardEntry.Builder entry = ShardEntry.newBuilder();
    int commands = random.nextInt(12);
    for (int position = 0; position < commands; position++) {
      entry.addCommands(command(entries.size() + 1, position));
    }
    clockMillis += random.nextInt(-500, 1_000);
    if (oneIn(60)) {
      clockMillis += SessionTable.IDLE_MILLIS_MAX / 2;
    }
    entries.add(entry.setTimeMillis(clockMillis).build());
  }

  private void addRow() {
    Command put = Commands.in(keyspace, Commands.put("last", VALUES[0]));
    entries.add(ShardEntry.newBuilder().addCommands(put).setTimeMillis(clockMillis).build());
  }

  private Command command(long index, int position) {
    if (clients.isEmpty() || oneIn(30)) {
      clients.add(new Client(SessionTable.idOf(index, position)));
      return Commands.openSession();
    }
    if (oneIn(100)) {
      return Commands.drop(keyspace++);
    }
    if (oneIn(50)) {
      return Commands.mark(random.nextLong());
    }
    Command write =
        oneIn(20) ? deleteRange() : oneIn(4) ? batch() : Commands.in(anyKeyspace(), write());
    return oneIn(5) ? write : request(clients.get(random.nextInt(clients.size())), write);
  }

  private Command request(Client client, Command write) {
    if (!client.sent.isEmpty() && oneIn(3)) {
      Command sent = client.sent.get(random.nextInt(client.sent.size()));
      return oneIn(4)
          ? Commands.findOutcome(client.session, sent.getSequence(), sent.getFirstIncomplete())
          : sent;
    }
    if (oneIn(20)) { // before the write arrives
      return Commands.findOutcome(client.session, client.sent.size() + 1L, client.firstIncomplete);
    }
    if (oneIn(40)) {
      return Commands.by(client.session + 1, 1, 1, write);
    }
    if (oneIn(40)) {
      long tooFar = client.firstIncomplete + Limits.SESSION_WINDOW;
      return Commands.by(client.session, tooFar, client.firstIncomplete, write);
    }
    long sequence = client.sent.size() + 1L;
    if (oneIn(4)) {
      client.firstIncomplete = random.nextLong(client.firstIncomplete, sequence + 1);
    }
    client.sent.add(Commands.by(client.session, sequence, client.firstIncomplete, write));
    return client.sent.get(client.sent.size() - 1);
  }

  private Command deleteRange() {
    DeleteRange.Builder range =
        DeleteRange.newBuilder()
            .setPrefix(Commands.text(oneIn(3) ? "k" + random.nextInt(KEYS) : "k"));
    if (oneIn(2)) {
      range.setStart(Commands.text("k" + random.nextInt(KEYS)));
    }
    if (oneIn(2)) {
      range.setEnd(Commands.text("k" + random.nextInt(KEYS)));
    }
    return Commands.deleteRangeIn(anyKeyspace(), range);
  }

  private Command batch() {
    Write[] writes = new Write[random.nextInt(5)];
    for (int i = 0; i < writes.length; i++) {
      writes[i] = write();
    }
    return Commands.batchIn(anyKeyspace(), writes);
  }

  private Write write() {
    String key = "k" + random.nextInt(KEYS);
    String value = VALUES[random.nextInt(VALUES.length)];
    return switch (random.nextInt(14)) {
      case 0, 1 -> Commands.put(key, value);
      case 8 -> Commands.withTtl(Commands.put(key, value), random.nextInt(1, 4_000));
      case 2 -> Commands.delete(key);
      case 3 -> Commands.withTtl(Commands.putIfAbsent(key, value), random.nextInt(2) * 1_500L);
      case 4 -> Commands.putIfVersion(key, recentVersion(), value);
      case 9 -> Commands.putIfPresent(key, value);
      case 12 -> Commands.getAndSet(key, value);
      case 13 -> Commands.getAndDelete(key);
      case 11 -> Commands.touch(key, random.nextInt(3) * 1_500L);
      case 10 -> Commands.putIfValue(key, VALUES[random.nextInt(VALUES.length)], value);
      case 5 -> Commands.deleteIfVersion(key, recentVersion());
      case 6 -> Commands.incrementOrBegin(key, random.nextInt(-3, 4), random.nextInt(1, 4_000));
      default -> Commands.increment(key, random.nextInt(-3, 4));
    };
  }

  /** Returns a recent version, which may match that of a row. */
  private ByteString recentVersion() {
    return Commands.version(Math.max(1, entries.size() - random.nextInt(4)), random.nextInt(4));
  }

  private int anyKeyspace() {
    return Math.max(1, keyspace + random.nextInt(-1, 2));
  }

  private boolean oneIn(int in) {
    return random.nextInt(in) == 0;
  }
}
