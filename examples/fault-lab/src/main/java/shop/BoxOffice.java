package shop;

import io.capstan.Capstan;
import io.capstan.Keyspace;
import io.capstan.Level;

/** A box office that sells theater seats from any number of concurrent processes. */
final class BoxOffice {
  private final Keyspace<String, String> holders;

  BoxOffice(Capstan client) {
    this.holders = client.keyspace("strong");
  }

  /** Books a seat incorrectly: the nearest replica may not know yet that the seat is sold. */
  boolean bookInHaste(String seat, String person) {
    if (holders.at(Level.EVENTUAL).exists(seat)) {
      return false;
    }
    holders.put(seat, person);
    return true;
  }

  /** Books a seat correctly, with one atomic operation that only one buyer can win. */
  boolean book(String seat, String person) {
    return holders.putIfAbsent(seat, person).applied();
  }
}
