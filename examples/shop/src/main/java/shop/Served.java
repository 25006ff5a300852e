package shop;

import io.capstan.Receipt;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.function.Function;

/** The result of a read, with the receipts from which the page shows what was guaranteed. */
record Served<T>(T data, List<Receipt> receipts) {
  static <T> Served<T> by(Function<Consumer<Receipt>, T> read) {
    List<Receipt> receipts = new CopyOnWriteArrayList<>();
    return new Served<>(read.apply(receipts::add), receipts);
  }
}
