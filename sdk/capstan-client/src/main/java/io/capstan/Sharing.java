package io.capstan;

import io.capstan.client.CapstanClient;
import io.capstan.internal.sdk.combine.Loads;
import io.capstan.internal.sdk.combine.RowQueues;
import io.capstan.internal.sdk.combine.UpdateTurns;
import io.capstan.internal.sdk.recipe.RecipeStates;

/**
 * The state through which the concurrent calls of one client share requests.
 *
 * @param session the session of this view, which a shared request must advance
 */
record Sharing(
    RowQueues queues,
    UpdateTurns turns,
    Loads loads,
    RecipeStates recipes,
    io.capstan.client.Transactions transactions,
    io.capstan.client.Session session) {
  Sharing(CapstanClient client) {
    this(
        new RowQueues(client),
        new UpdateTurns(),
        new Loads(),
        new RecipeStates(),
        client.transactions(),
        client.session());
  }

  Sharing in(Session other) {
    return new Sharing(queues, turns, loads, recipes, transactions, other.raw());
  }

  /** Raises the floors of this view's session to those of the session that sent a request. */
  void observe(io.capstan.client.Session sender) {
    if (!session.equals(sender)) {
      session.merge(sender.token());
    }
  }
}
