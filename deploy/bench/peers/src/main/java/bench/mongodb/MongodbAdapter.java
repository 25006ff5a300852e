package bench.mongodb;

import static com.mongodb.client.model.Filters.eq;
import static com.mongodb.client.model.Filters.in;
import static com.mongodb.client.model.Updates.set;
import static java.util.Objects.requireNonNull;

import bench.Bank;
import bench.Initializer;
import com.mongodb.ReadConcern;
import com.mongodb.TransactionOptions;
import com.mongodb.client.ClientSession;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.model.UpdateOneModel;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.bson.Document;

/**
 * Transfers in MongoDB's transactions, with snapshot isolation. Each takes three requests: one for
 * both reads, one for both writes, and the commit. The property {@code seeds} lists the members.
 */
public final class MongodbAdapter extends Bank {
  private static final String BALANCE = "balance";
  private static final TransactionOptions SNAPSHOT =
      TransactionOptions.builder().readConcern(ReadConcern.SNAPSHOT).build();

  private MongoClient client;
  private MongoCollection<Document> accounts;

  @Initializer
  @Override
  protected void connect(Map<String, String> properties) {
    client = ReplicaSet.connect(requireNonNull(properties.get("seeds")));
    accounts = client.getDatabase("bench").getCollection("accounts");
  }

  @Override
  protected void openAccounts(Map<String, Long> balances) {
    accounts.drop();
    accounts.insertMany(
        balances.entrySet().stream()
            .map(each -> new Document("_id", each.getKey()).append(BALANCE, each.getValue()))
            .toList());
  }

  @Override
  protected void transfer(String from, String to, long amount) {
    try (ClientSession session = client.startSession()) {
      session.withTransaction(
          () -> {
            Map<String, Long> before = balances(accounts.find(session, in("_id", from, to)));
            return accounts.bulkWrite(
                session, List.of(update(before, from, -amount), update(before, to, amount)));
          },
          SNAPSHOT);
    }
  }

  private static UpdateOneModel<Document> update(
      Map<String, Long> before, String account, long change) {
    return new UpdateOneModel<>(eq(account), set(BALANCE, balance(before, account) + change));
  }

  @Override
  protected Map<String, Long> balances() {
    return balances(accounts.find());
  }

  private static Map<String, Long> balances(Iterable<Document> found) {
    Map<String, Long> balances = new HashMap<>();
    found.forEach(account -> balances.put(account.getString("_id"), account.getLong(BALANCE)));
    return balances;
  }

  @Override
  public void close() {
    client.close();
  }
}
