package io.capstan.jepsen.nemesis;

import io.capstan.jepsen.cluster.Node;
import java.util.List;

/**
 * A fake node that records lifecycle calls.
 *
 * @param done receives one entry per call
 */
public record RecordingNode(String id, List<String> done) implements Node {
  @Override
  public void start() {
    done.add("start " + id);
  }

  @Override
  public boolean isAlive() {
    return true;
  }

  @Override
  public boolean isPaused() {
    return false;
  }

  @Override
  public void kill() {
    done.add("kill " + id);
  }

  @Override
  public void pause() {
    done.add("pause " + id);
  }

  @Override
  public void resume() {
    done.add("resume " + id);
  }

  @Override
  public String tail(int lines) {
    return "";
  }
}
