package bench;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.Test;

class BankTest {
  private static final class Ledger extends Bank {
    final Map<String, Long> stored = new HashMap<>();
    boolean debits = true;
    boolean credits = true;
    boolean answers = true;

    Ledger() {
      open(Map.of("accounts", "5"));
    }

    @Override
    protected void connect(Map<String, String> properties) {}

    @Override
    protected void openAccounts(Map<String, Long> balances) {
      stored.putAll(balances);
    }

    @Override
    protected void transfer(String from, String to, long amount) {
      stored.merge(from, debits ? -amount : 0, Long::sum);
      stored.merge(to, credits ? amount : 0, Long::sum);
      if (!answers) {
        throw new UnsupportedOperationException("no answer");
      }
    }

    @Override
    protected Map<String, Long> balances() {
      return stored;
    }

    @Override
    public void close() {}
  }

  private final Ledger ledger = new Ledger();

  private void assertCheckFails(String pattern) {
    String message = assertThrows(IllegalStateException.class, ledger::check).getMessage();
    assertTrue(message.matches(pattern), message);
  }

  @Test
  void aTransferChangesTwoAccountsAndPassesTheCheck() {
    ledger.ycsb("transfer");

    ledger.check();
    assertEquals(
        2, ledger.stored.values().stream().filter(each -> each != Bank.OPENING_BALANCE).count());
  }

  @Test
  void aLostCreditFailsTheCheckOfTheTotal() {
    ledger.credits = false;
    ledger.ycsb("transfer");

    assertCheckFails("the total is \\d+, but should be 5000");
  }

  @Test
  void anAcknowledgedTransferWithoutEffectFailsTheCheckOfItsAccounts() {
    ledger.debits = false;
    ledger.credits = false;
    ledger.ycsb("transfer");

    assertCheckFails("account\\d is 1000, but should be \\d+");
  }

  @Test
  void aFailedTransferMayTakeEffectButMustKeepTheTotal() {
    ledger.answers = false;
    assertThrows(UnsupportedOperationException.class, () -> ledger.ycsb("transfer"));
    ledger.check();

    ledger.credits = false;
    assertThrows(UnsupportedOperationException.class, () -> ledger.ycsb("transfer"));
    assertCheckFails("the total .*");
  }
}
