package shop;

import io.capstan.Capstan;
import io.capstan.Codec;
import io.capstan.Keyspace;
import java.util.List;

/** Transfers between accounts in any shards, which never lose money or overdraw an account. */
public record Bank(Capstan client, Keyspace<String, Long> accounts) {
  /** Moves a positive amount, or returns false if the balance is too low. */
  public boolean transfer(String from, String to, long amount) {
    return client.transactAndGet(
        tx -> {
          long balance = tx.get(accounts, from).orElse(0L);
          if (balance < amount) {
            return false;
          }
          tx.put(accounts, from, balance - amount);
          tx.put(accounts, to, tx.get(accounts, to).orElse(0L) + amount);
          return true;
        });
  }

  public static void main(String[] seeds) {
    try (Capstan client = Capstan.open(seeds)) {
      Keyspace<String, Long> accounts = client.keyspace("strong", Codec.utf8(), Codec.number());
      accounts.batch().put("ann", 100L).put("bob", 0L).commit();
      Bank bank = new Bank(client, accounts);
      System.out.println(bank.transfer("ann", "bob", 70)); // true
      System.out.println(bank.transfer("ann", "bob", 70)); // false
      System.out.println(accounts.getAll(List.of("ann", "bob"))); // {ann=30, bob=70}
    }
  }
}
