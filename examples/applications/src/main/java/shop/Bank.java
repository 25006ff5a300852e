package shop;

import io.capstan.Bounds;
import io.capstan.Capstan;
import io.capstan.Codec;
import io.capstan.Keyspace;
import io.capstan.OutOfBoundsException;
import java.util.List;

/** Transfers between accounts in any shards, which never lose money or overdraw an account. */
public record Bank(Capstan client, Keyspace<String, Long> accounts) {
  /** Moves a positive amount, or returns false if the balance is too low. */
  public boolean transfer(String from, String to, long amount) {
    try {
      client.transact(
          tx -> {
            tx.increment(accounts, from, -amount, Bounds.atLeast(0));
            tx.increment(accounts, to, amount);
          });
      return true;
    } catch (OutOfBoundsException overdrawn) {
      return false;
    }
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
