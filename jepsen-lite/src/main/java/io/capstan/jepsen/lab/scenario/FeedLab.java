package io.capstan.jepsen.lab.scenario;

import io.capstan.jepsen.cluster.ServerJvm;
import io.capstan.jepsen.lab.LabContext;
import io.capstan.jepsen.lab.LivenessLab;
import io.capstan.jepsen.lab.Outcome;
import io.capstan.jepsen.lab.Seeds;
import io.capstan.jepsen.lab.feed.FeedRun;
import io.capstan.jepsen.run.Plan;
import io.capstan.jepsen.run.Stores;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;

/** A lab that checks a change feed and its readers under faults. Every seed must be VALID. */
public final class FeedLab implements LivenessLab {
  @Override
  public String name() {
    return "feed";
  }

  @Override
  public String description() {
    return "a change feed delivers each change once, and near caches keep their bound, under faults";
  }

  @Override
  public Duration typicalDuration() {
    return Duration.ofSeconds(80);
  }

  @Override
  public Seeds defaultSeeds() {
    return new Seeds(1, 5);
  }

  @Override
  public Outcome run(long seed, boolean brief, LabContext context) throws IOException {
    Plan plan = FaultPlans.feed(seed, brief);
    Stores stores =
        Stores.of(
            plan,
            ServerJvm.ofThisProcess(),
            List.of(),
            Optional.empty(),
            Stores.defaultTimeout(plan));
    return new FeedRun(plan, stores, UnaryOperator.identity(), context).execute();
  }
}
