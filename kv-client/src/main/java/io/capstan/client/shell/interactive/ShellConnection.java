package io.capstan.client.shell.interactive;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.capstan.client.CapstanClient;
import io.capstan.client.OpenTransaction;
import io.capstan.client.Session;
import io.capstan.client.routing.ClusterView;
import io.capstan.client.shell.Terminal;
import io.capstan.client.shell.data.ClientFlags;
import io.capstan.client.shell.data.ConnectionFlags;
import io.capstan.client.shell.data.SessionFile;
import io.capstan.client.shell.data.SessionStore;
import io.capstan.client.shell.data.SharedClient;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.runtime.Ticker;
import io.capstan.session.SessionToken;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A shell's shared client, session and cached cluster view. As for standalone commands, the session
 * is loaded from and saved to the session file. Thread-safe.
 */
final class ShellConnection implements SharedClient, AutoCloseable {
  /** The maximum age of the cached cluster view before completion refreshes it. */
  private static final Duration VIEW_AGE_MAX = Duration.ofSeconds(3);

  private final Terminal terminal;
  private final ConnectionFlags flags;
  private final @Nullable String sessionChoice;
  private final Ticker ticker;

  @GuardedBy("this")
  private @Nullable CapstanClient client;

  @GuardedBy("this")
  private boolean loadsSavedSession = true;

  private volatile boolean sessionEnabled;
  private volatile Optional<SessionFile> file = Optional.empty();
  private volatile SessionToken savedToken = SessionToken.empty(0);
  private volatile @Nullable ClusterView view;
  private volatile long viewNanos;

  /**
   * Creates an instance that connects on first use.
   *
   * @param sessionChoice a file, {@code none}, or null for the cluster's default session file
   */
  ShellConnection(
      Terminal terminal, ConnectionFlags flags, @Nullable String sessionChoice, Ticker ticker) {
    this.terminal = terminal;
    this.flags = flags;
    this.sessionChoice = sessionChoice;
    this.ticker = ticker;
    this.sessionEnabled = !ClientFlags.NO_SESSION.equals(sessionChoice);
  }

  @Override
  public <T> T use(Function<CapstanClient, T> work) {
    if (!sessionEnabled) {
      try (CapstanClient own = flags.open(terminal)) {
        return work.apply(own);
      }
    }
    CapstanClient shared = client();
    if (file.isEmpty() && !ClientFlags.NO_SESSION.equals(sessionChoice)) {
      loadSession(shared.session());
    }
    return resetOnWrongCluster(() -> work.apply(shared));
  }

  /**
   * Runs {@code work}. If it fails because the cluster was replaced, closes the client before
   * rethrowing, so that the next command connects to the new cluster with a new session.
   */
  private <T> T resetOnWrongCluster(Supplier<T> work) {
    try {
      return work.get();
    } catch (RuntimeException failure) {
      if (CapstanException.from(failure).failure() == Failure.WRONG_CLUSTER) {
        close();
        file = Optional.empty();
      }
      throw failure;
    }
  }

  /** Finds the session file and merges in its token, unless the session was reset. */
  private void loadSession(Session session) {
    SessionFile found = SessionFile.of(terminal, refresh().join(), sessionChoice);
    if (loadsSavedSession()) {
      session.merge(found.read());
    }
    file = Optional.of(found);
  }

  private synchronized boolean loadsSavedSession() {
    return loadsSavedSession;
  }

  /** Saves the session token for later runs if it has changed. */
  void remember() {
    Optional<SessionFile> sessionFile = file;
    if (sessionFile.isEmpty() || !sessionEnabled) {
      return;
    }
    SessionToken seen = client().session().token();
    if (!seen.equals(savedToken)) {
      ClientFlags.remember(sessionFile.get(), seen, terminal);
      savedToken = seen;
    }
  }

  @Override
  public ConnectionFlags connection() {
    return flags;
  }

  @Override
  public Optional<SessionStore> session() {
    return sessionEnabled ? Optional.of(new SessionAdapter(client().session())) : Optional.empty();
  }

  /** An adapter that exposes the shell's session to commands that open their own client. */
  private record SessionAdapter(Session session) implements SessionStore {
    @Override
    public SessionToken read() {
      return session.token();
    }

    @Override
    public void merge(SessionToken seen) {
      session.merge(seen);
    }
  }

  /** Begins a transaction on the shared client, which stays open even if the session is off. */
  OpenTransaction beginTransaction() {
    var unused = now(); // Detects an unreachable or replaced cluster before the first step.
    return sessionEnabled
        ? use(shared -> shared.transactions().begin())
        : client().transactions().begin();
  }

  /** Starts a new, empty session. */
  synchronized void beginSession() {
    close();
    loadsSavedSession = false;
    sessionEnabled = true;
  }

  /** Disables the shared session, so that each command uses its own. */
  void dropSession() {
    sessionEnabled = false;
  }

  /** Fetches the current cluster view. */
  ClusterView now() {
    return resetOnWrongCluster(() -> refresh().join());
  }

  private CompletableFuture<ClusterView> refresh() {
    return client().cluster().toCompletableFuture().thenApply(this::cacheView);
  }

  private ClusterView cacheView(ClusterView now) {
    viewNanos = ticker.nanos();
    view = now;
    return now;
  }

  /** Returns the cached cluster view, if any. */
  Optional<ClusterView> view() {
    return Optional.ofNullable(view);
  }

  /**
   * Returns the cached view if it is recent. Otherwise tries to refresh it for at most {@code
   * wait}, and falls back to the cached view.
   */
  Optional<ClusterView> recentView(Duration wait) {
    if (view != null && ticker.nanos() - viewNanos < VIEW_AGE_MAX.toNanos()) {
      return view();
    }
    try {
      return Optional.of(refresh().get(wait.toMillis(), TimeUnit.MILLISECONDS));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return view();
    } catch (ExecutionException | TimeoutException | RuntimeException e) {
      return view();
    }
  }

  private synchronized CapstanClient client() {
    CapstanClient open = client == null ? flags.open(terminal) : client;
    client = open;
    return open;
  }

  @Override
  public synchronized void close() {
    if (client != null) {
      client.close();
      client = null;
    }
  }
}
