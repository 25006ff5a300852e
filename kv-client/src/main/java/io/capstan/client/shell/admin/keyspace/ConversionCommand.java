package io.capstan.client.shell.admin.keyspace;

import io.capstan.client.CapstanClient;
import io.capstan.client.conversion.ConversionCalls;
import io.capstan.client.routing.ClusterView;
import io.capstan.client.shell.CommandFailed;
import io.capstan.client.shell.Exit;
import io.capstan.client.shell.StopSignal;
import io.capstan.client.shell.Terminal;
import io.capstan.client.shell.admin.conversion.ConversionPlan;
import io.capstan.client.shell.admin.conversion.ConversionSurvey;
import io.capstan.client.shell.admin.conversion.ConversionText;
import io.capstan.client.shell.admin.conversion.ConversionWait;
import io.capstan.client.shell.admin.conversion.LayoutFlags;
import io.capstan.client.shell.data.ConnectionFlags;
import io.capstan.protocol.ConversionJson;
import io.capstan.protocol.Conversions;
import io.capstan.util.JsonWriter;
import io.capstan.v1.Conversion;
import io.capstan.v1.Keyspace;
import java.time.Instant;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.Callable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The steps that {@code convert} and {@code copy} share: plan, begin or attach, wait, cancel. */
abstract class ConversionCommand implements Callable<Integer> {
  static final String EXIT_CODES =
      "%nExits with 3 if the change is declined, is canceled, fails or does not fit on a disk, and"
          + " with 5 if the wait ends before it does.";

  @Mixin private ConnectionFlags connection = new ConnectionFlags();
  @Mixin LayoutFlags layout = new LayoutFlags();

  @Parameters(index = "0", paramLabel = "NAME", description = "The keyspace.")
  String name = "";

  @Option(names = "--plan", description = "Shows the plan without changing anything.")
  private boolean planOnly;

  @Option(names = "--yes", description = "Confirms the change.")
  boolean confirmed;

  @Option(
      names = "--no-wait",
      description = "Returns once the change has started; it continues in the background.")
  private boolean noWait;

  @Option(names = "--cancel", description = "Cancels the change, and drops the copied rows.")
  private boolean cancel;

  @Option(names = "--json", description = "Prints JSON, one object per line.")
  private boolean json;

  final Terminal terminal;

  ConversionCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  /** Returns the name of the new keyspace, or an empty string for a conversion. */
  abstract String copyTo();

  /**
   * Returns false if the keyspace is already as requested, and throws if the request is invalid.
   */
  abstract boolean isNeeded(ClusterView view, Keyspace source);

  /** Returns true if the user agrees to the plan that was printed. */
  abstract boolean isAgreed();

  @Override
  public final Integer call() {
    layout.check();
    if (cancel && planOnly) {
      throw CommandFailed.usage("--cancel has no plan", "give only one of --cancel and --plan");
    }
    return connection.use(terminal, this::run).code();
  }

  private Exit run(CapstanClient client) {
    ClusterView view = KeyspaceLookup.latest(client);
    Keyspace source = KeyspaceText.require(view, name);
    if (cancel) {
      return cancel(client, source);
    }
    if (Conversions.isRunning(source)) {
      return attach(client, view, source);
    }
    if (!isNeeded(view, source)) {
      if (layout.isEmpty()) {
        return reportEarlier(source);
      }
      String current = ConversionText.layout(Conversions.layoutOf(source));
      return report("unchanged", name + " is already " + current, fields -> {});
    }
    Conversions.check(source, layout.applyTo(source), !copyTo().isEmpty());
    return begin(client, ConversionSurvey.take(client, view, source));
  }

  private Exit begin(CapstanClient client, ConversionSurvey survey) {
    ConversionPlan plan = ConversionPlan.make(client, survey, layout, copyTo());
    plan.print(terminal, json);
    terminal.out().flush();
    plan.requireSpace();
    if (planOnly) {
      return Exit.OK;
    }
    if (!isAgreed()) {
      terminal.say("nothing was changed");
      return Exit.REFUSED;
    }
    Keyspace source = survey.source();
    Conversion begun =
        ConversionCalls.of(client.admin()).begin(source, layout.applyTo(source), copyTo()).join();
    return noWait ? reportRunning(begun) : await(client, source, begun, survey.size().rows());
  }

  private Exit attach(CapstanClient client, ClusterView view, Keyspace source) {
    Conversion running = source.getConversion();
    requireSame(source);
    if (planOnly || noWait) {
      return reportRunning(running);
    }
    terminal.say("following " + ConversionText.subject(name, running));
    return await(
        client, source, running, ConversionSurvey.take(client, view, source).size().rows());
  }

  /** Throws unless the keyspace's conversion is the one that the command line describes. */
  private void requireSame(Keyspace source) {
    Conversion other = source.getConversion();
    if (!other.getCopyTo().equals(copyTo())
        || !(layout.isEmpty() || other.getLayout().equals(layout.applyTo(source)))) {
      throw CommandFailed.refused(
          "the command does not describe %s, which is running"
              .formatted(ConversionText.subject(name, other)),
          ConversionText.advice(name, other));
    }
  }

  private Exit await(
      CapstanClient client, Keyspace source, Conversion conversion, OptionalLong rows) {
    try (StopSignal stop = new StopSignal()) {
      Optional<Keyspace> result =
          new ConversionWait(client, terminal, source, conversion, rows).await(stop::asked);
      if (result.isPresent()) {
        return reportDone(result.get());
      }
      // The process may exit as soon as the signal is closed, so this cannot be left to a caller.
      terminal.say(
          "stopped waiting, but %s continues; %s"
              .formatted(
                  ConversionText.subject(name, conversion),
                  ConversionText.advice(name, conversion)));
      return Exit.UNAVAILABLE;
    }
  }

  private Exit cancel(CapstanClient client, Keyspace source) {
    if (!source.hasConversion()) {
      throw CommandFailed.refused(
          "no conversion or copy of \"%s\" is running; the keyspace is %s"
              .formatted(name, ConversionText.layout(Conversions.layoutOf(source))),
          "to undo a finished conversion, convert the keyspace back");
    }
    Conversion conversion = source.getConversion();
    // Error messages recommend a plain kv keyspace convert --cancel for copies too.
    if (Conversions.isRunning(source) && !(copyTo().isEmpty() && layout.isEmpty())) {
      requireSame(source);
    }
    ConversionCalls.of(client.admin()).cancel(name, conversion.getId()).join();
    return report("canceled", "canceled " + ConversionText.subject(name, conversion), fields -> {});
  }

  private Exit reportRunning(Conversion conversion) {
    return report(
        "running",
        "%s is running; %s"
            .formatted(
                ConversionText.subject(name, conversion), ConversionText.advice(name, conversion)),
        fields ->
            fields.object("to", to -> ConversionJson.writeLayout(to, conversion.getLayout())));
  }

  private Exit reportDone(Keyspace result) {
    int pauseMillis = result.getOrigin().getPauseMillis();
    String what =
        copyTo().isEmpty()
            ? "converted %s to %s"
                .formatted(name, ConversionText.layout(Conversions.layoutOf(result)))
            : "copied %s to %s".formatted(name, copyTo());
    return report(
        "done",
        "%s, with a pause of %d ms".formatted(what, pauseMillis),
        fields ->
            fields
                .object("to", to -> ConversionJson.writeLayout(to, Conversions.layoutOf(result)))
                .field("pause_millis", pauseMillis));
  }

  /** Reports the time and the layout, because the conversion may have finished long ago. */
  private Exit reportEarlier(Keyspace result) {
    String time = Instant.ofEpochMilli(result.getOrigin().getTimeMillis()).toString();
    return report(
        "done",
        "no conversion of %s is running; the last one that finished did so at %s, and the keyspace is %s"
            .formatted(name, time, ConversionText.layout(Conversions.layoutOf(result))),
        fields ->
            fields
                .object("to", to -> ConversionJson.writeLayout(to, Conversions.layoutOf(result)))
                .field("pause_millis", result.getOrigin().getPauseMillis())
                .field("finished", time));
  }

  private Exit report(String state, String text, JsonWriter.Fields details) {
    if (json) {
      JsonWriter.print(
          terminal.out(),
          fields ->
              fields
                  .field("keyspace", name)
                  .fieldIf(!copyTo().isEmpty(), "copy_to", copyTo())
                  .field("state", state)
                  .include(details));
    } else {
      terminal.out().println(text);
    }
    return Exit.OK;
  }
}
