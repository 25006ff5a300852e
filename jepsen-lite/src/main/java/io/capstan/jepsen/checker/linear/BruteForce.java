package io.capstan.jepsen.checker.linear;

import io.capstan.jepsen.checker.model.Model;
import io.capstan.jepsen.checker.model.Spec;
import java.util.ArrayList;
import java.util.List;

/** A slow but obviously correct linearizability checker that tries every order of the calls. */
final class BruteForce {
  private BruteForce() {}

  static <T> boolean isLinearizable(List<Call<T>> calls, Spec<T> spec) {
    return isLinearizable(calls, spec.naive());
  }

  private static <S, T> boolean isLinearizable(List<Call<T>> calls, Model<S, T> model) {
    return canComplete(calls, model, model.initial());
  }

  private static <S, T> boolean canComplete(List<Call<T>> remaining, Model<S, T> model, S state) {
    if (remaining.stream().noneMatch(Call::required)) {
      return true;
    }
    for (Call<T> next : remaining) {
      boolean tooEarly = remaining.stream().anyMatch(other -> other.finish() < next.start());
      S after = tooEarly ? null : model.step(state, next.step());
      List<Call<T>> others = new ArrayList<>(remaining);
      others.remove(next);
      if (after != null && canComplete(others, model, after)) {
        return true;
      }
    }
    return false;
  }
}
