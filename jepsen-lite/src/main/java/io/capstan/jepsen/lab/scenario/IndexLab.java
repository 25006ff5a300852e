package io.capstan.jepsen.lab.scenario;

import io.capstan.jepsen.cluster.ServerJvm;
import io.capstan.jepsen.lab.LabContext;
import io.capstan.jepsen.lab.LivenessLab;
import io.capstan.jepsen.lab.Outcome;
import io.capstan.jepsen.lab.Seeds;
import io.capstan.jepsen.lab.index.IndexRun;
import io.capstan.jepsen.run.Plan;
import io.capstan.jepsen.run.Stores;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** A lab that checks secondary indexes under faults. Every seed must be VALID. */
public final class IndexLab implements LivenessLab {
  @Override
  public String name() {
    return "indexes";
  }

  @Override
  public String description() {
    return "index queries keep the guarantees of their level during builds, drops and faults";
  }

  @Override
  public Duration typicalDuration() {
    return Duration.ofSeconds(70);
  }

  @Override
  public Seeds defaultSeeds() {
    return new Seeds(1, 5);
  }

  @Override
  public Outcome run(long seed, boolean brief, LabContext context) throws IOException {
    Plan plan = FaultPlans.indexes(seed, brief);
    Stores stores =
        Stores.of(
            plan,
            ServerJvm.ofThisProcess(),
            List.of(),
            Optional.empty(),
            Stores.defaultTimeout(plan));
    return new IndexRun(plan, stores, context).execute();
  }
}
