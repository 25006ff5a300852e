package io.capstan.jepsen.analyze;

import io.capstan.client.shell.CommandFailed;
import io.capstan.jepsen.checker.linear.Bounds;
import io.capstan.jepsen.checker.linear.KeyFinding;
import io.capstan.jepsen.checker.model.Specs;
import io.capstan.jepsen.checker.transaction.BankChecker;
import io.capstan.jepsen.checker.transaction.DataModel;
import io.capstan.jepsen.checker.transaction.OrderChecker;
import io.capstan.jepsen.checker.transaction.Orders;
import io.capstan.jepsen.checker.transaction.Serializability;
import io.capstan.jepsen.checker.transaction.TransactionFindings;
import io.capstan.jepsen.history.Event;
import io.capstan.jepsen.history.Format;
import io.capstan.jepsen.history.History;
import io.capstan.jepsen.history.TransactionSyntax;
import java.math.BigInteger;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options of {@code kv jepsen analyze} that select and configure a transactional checker. */
final class TransactionFlags {
  private static final String BANK = "bank";
  private static final String ORDERS = "orders";
  private static final String LISTS = "list-append";
  private static final String RW_REGISTER = "rw-register";
  private static final String MULTI_REGISTER = "multi-register";
  private static final String STRICT = "strict-serializable";
  private static final String SERIALIZABLE = "serializable";

  static final List<String> MODELS = List.of(LISTS, RW_REGISTER, MULTI_REGISTER, BANK, ORDERS);

  /** The verb of a write step, which identifies the model. */
  private static final Pattern WRITE = Pattern.compile("\\[\"?:?(append|write|w)\"? ");

  /** The results for single lists do not affect the verdict, so they get a quarter of the time. */
  private static final int PER_KEY_TIME_DIVISOR = 4;

  @Option(
      names = {"--consistency", "--consistency-models"},
      paramLabel = "C",
      description =
          "For transactions: strict-serializable (default), or serializable to ignore real time.")
  private @Nullable String consistency;

  @Option(
      names = "--total",
      paramLabel = "N",
      description = "For bank: the sum of all balances. Default: the sum that most reads show.")
  private @Nullable BigInteger total;

  @Option(
      names = "--allow-negative-balances",
      description = "For bank: accepts overdrawn accounts.")
  private boolean allowNegative;

  boolean areSet() {
    return consistency != null || total != null || allowNegative;
  }

  /** Infers the model from the operations. */
  static String inferModel(History history) {
    for (Event event : history.events()) {
      if (BankChecker.isTransfer(event)) {
        return BANK;
      } else if (Orders.isVerb(event.operation())) {
        return ORDERS;
      }
      Matcher write = WRITE.matcher(String.valueOf(event.value()));
      if (TransactionSyntax.isTransaction(event) && write.find()) {
        return switch (write.group(1)) {
          case "w" -> RW_REGISTER;
          case "write" -> MULTI_REGISTER;
          default -> LISTS;
        };
      }
    }
    return Specs.guess(history);
  }

  /**
   * Returns true if the history needs a transactional checker. Rejects options that do not apply.
   */
  boolean applyTo(String model, History history) {
    if (consistency != null && !List.of(STRICT, SERIALIZABLE).contains(consistency)) {
      throw CommandFailed.usage(
          "unknown consistency \"" + consistency + "\"",
          "choose " + STRICT + " or " + SERIALIZABLE);
    } else if (consistency != null
        && !List.of(LISTS, RW_REGISTER, MULTI_REGISTER).contains(model)) {
      throw CommandFailed.usage(
          "--consistency does not apply to the model " + model,
          "omit it, or choose --model list-append, rw-register or multi-register");
    } else if ((total != null || allowNegative) && !model.equals(BANK)) {
      throw CommandFailed.usage(
          "--total and --allow-negative-balances do not apply to the model " + model,
          "omit them, or choose --model bank");
    }
    return model.equals(LISTS)
        ? areSet() || history.events().stream().anyMatch(TransactionSyntax::isTransaction)
        : MODELS.contains(model);
  }

  /** Checks a history, and each of its lists on its own if {@code withKeys} is set. */
  TransactionAnalysis analyze(
      History recorded,
      Format format,
      String model,
      @Nullable String initial,
      Bounds bounds,
      boolean withKeys) {
    History history = Serializability.withInvocations(recorded);
    if (model.equals(BANK)) {
      return new TransactionAnalysis(
          new Analysis(history, format, model, List.of()),
          "constant-total",
          new BankChecker(Optional.ofNullable(total), allowNegative).check(history));
    } else if (model.equals(ORDERS)) {
      return new TransactionAnalysis(
          new Analysis(history, format, model, List.of()),
          "no-phantoms",
          OrderChecker.check(history));
    }
    boolean strict = !SERIALIZABLE.equals(consistency);
    DataModel data = dataModel(model, format, initial);
    List<KeyFinding> keys =
        withKeys && strict && data.lists()
            ? Serializability.checkEachList(history, bounds.timeShare(PER_KEY_TIME_DIVISOR))
            : List.of();
    TransactionFindings findings = new Serializability(data, strict).check(history, bounds);
    return new TransactionAnalysis(
        new Analysis(history, format, model, keys), strict ? STRICT : SERIALIZABLE, findings);
  }

  private static DataModel dataModel(String model, Format format, @Nullable String initial) {
    String usual = model.equals(MULTI_REGISTER) ? Specs.usualInitial(model, format) : null;
    return model.equals(LISTS)
        ? DataModel.LISTS
        : DataModel.registers(initial == null ? Objects.requireNonNullElse(usual, "nil") : initial);
  }
}
