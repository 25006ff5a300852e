package io.capstan.sim.strong;

import io.capstan.server.node.Substitutes;
import io.capstan.server.storage.RowStore;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;

/**
 * A planted bug: a put does not find the row that it replaces. The expiry index and its checksums
 * then agree on the old expiry, at which the new row is deleted unread.
 */
final class UnseenOverwrites implements Substitutes {
  @Override
  public RowStore strongRows(RowStore own) {
    return (RowStore)
        Proxy.newProxyInstance(
            RowStore.class.getClassLoader(),
            new Class<?>[] {RowStore.class},
            (proxy, method, arguments) -> {
              try {
                return method.getName().equals("get") && isWritingRows()
                    ? null
                    : method.invoke(own, arguments);
              } catch (InvocationTargetException e) {
                throw e.getTargetException();
              }
            });
  }

  private static boolean isWritingRows() {
    return StackWalker.getInstance()
        .walk(frames ->
            frames.anyMatch(frame ->
                frame.getClassName().endsWith(".PendingRows")
                    && frame.getMethodName().equals("add")));
  }
}
