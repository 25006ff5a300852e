package io.capstan.client.shell.admin.conversion;

import io.capstan.client.CapstanClient;
import io.capstan.client.shell.CommandFailed;
import io.capstan.client.shell.Terminal;
import io.capstan.client.shell.admin.conversion.ConversionCosts.Disk;
import io.capstan.client.shell.output.ByteSizes;
import io.capstan.client.shell.output.Durations;
import io.capstan.protocol.ConversionJson;
import io.capstan.protocol.Conversions;
import io.capstan.ring.KeyspaceSize;
import io.capstan.runtime.Clocks;
import io.capstan.util.JsonWriter;
import io.capstan.v1.Keyspace;
import io.capstan.v1.KeyspaceLayout;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/** The costs and effects of a conversion or copy, as text and as JSON. */
public final class ConversionPlan {
  private final ConversionSurvey survey;
  private final KeyspaceLayout layout;
  private final String copyTo;
  private final List<Effect> effects;
  private final ConversionCosts costs;
  private final RefusedUses refused;

  ConversionPlan(
      ConversionSurvey survey,
      KeyspaceLayout layout,
      String copyTo,
      List<Effect> effects,
      long nowMillis) {
    this.survey = survey;
    this.layout = layout;
    this.copyTo = copyTo;
    this.effects = effects;
    this.costs = ConversionCosts.estimate(survey, layout);
    this.refused = RefusedUses.of(survey, layout, nowMillis);
  }

  /**
   * Blocks until the plan is made.
   *
   * @param copyTo the name of the copy, or empty for a conversion
   * @throws CommandFailed if the keys need a choice that the flags lack, or cannot be rewritten
   */
  public static ConversionPlan make(
      CapstanClient client, ConversionSurvey survey, LayoutFlags flags, String copyTo) {
    Keyspace source = survey.source();
    KeyspaceLayout layout = flags.applyTo(source);
    List<Effect> effects =
        new ArrayList<>(
            copyTo.isEmpty()
                ? ConversionEffects.ofConversion(
                    source, layout, ConversionSurvey.consumers(client, source.getName()))
                : ConversionEffects.ofCopy(source, layout));
    if (TagCheck.appliesTo(source, layout)) {
      effects.addAll(
          0, TagCheck.sample(client, source.getName()).effects(layout, flags.keepsKeys()));
    }
    return new ConversionPlan(survey, layout, copyTo, effects, Clocks.system().millis());
  }

  /** Throws if a node lacks the space for its part of the new keyspace. */
  public void requireSpace() {
    for (Disk disk : costs.disks()) {
      if (!disk.fits()) {
        throw CommandFailed.refused(
            "%s needs about %s for a second copy of the rows, but can fill only %s"
                .formatted(
                    disk.node(),
                    ByteSizes.text(disk.neededBytes()),
                    ByteSizes.text(disk.freeBytes())),
            "free some space, as with kv admin compact, or add disk space or nodes");
      }
    }
  }

  public void print(Terminal terminal, boolean json) {
    if (json) {
      JsonWriter.print(terminal.out(), this::writeJson);
    } else {
      lines().stream().map(terminal::advice).forEach(terminal.out()::println);
    }
  }

  List<String> lines() {
    List<String> lines = new ArrayList<>(List.of(heading()));
    lines.add("  rows   " + rows());
    lines.add("  time   " + time());
    costs.tightest().ifPresent(disk -> lines.add("  disk   " + disk(disk)));
    lines.add("  pause  about %d ms, for reads and writes".formatted(costs.pauseMillis()));
    if (!survey.down().isEmpty()) {
      lines.add("  down   %s; it cannot finish until all nodes are up".formatted(downNodes()));
    }
    lines.add("For applications:");
    effects.forEach(effect -> effect.text().lines().forEach(line -> lines.add("  " + line)));
    if (refused.arePossible()) {
      lines.add(usesHeading());
      refused
          .ageMillis()
          .forEach((use, age) ->
              lines.add("  %s, %s ago".formatted(use.description(), Durations.brief(age))));
    }
    return lines;
  }

  private String heading() {
    String name = survey.source().getName();
    String from = ConversionText.layout(Conversions.layoutOf(survey.source()));
    String to = ConversionText.layout(layout);
    return copyTo.isEmpty()
        ? "Convert %s from %s to %s:".formatted(name, from, to)
        : "Copy %s (%s) to %s (%s):".formatted(name, from, copyTo, to);
  }

  private String rows() {
    KeyspaceSize size = survey.size();
    return size.rows().isEmpty() || size.bytes().isEmpty()
        ? "unknown"
        : "%s%s, %s"
            .formatted(
                size.sampled() ? "about " : "",
                ConversionText.rows(size.rows().getAsLong()),
                ByteSizes.text(size.bytes().getAsLong()));
  }

  private String time() {
    return costs.millis().isEmpty()
        ? "unknown"
        : "about %s, while the keyspace serves"
            .formatted(Durations.brief(costs.millis().getAsLong()));
  }

  private static String disk(Disk tightest) {
    return "about %s more on the fullest node, %s, which has %s free"
        .formatted(
            ByteSizes.text(tightest.neededBytes()),
            tightest.node(),
            ByteSizes.text(tightest.freeBytes()));
  }

  private String downNodes() {
    return String.join(", ", survey.down());
  }

  private String usesHeading() {
    String known =
        "the nodes%s remember the last %s"
            .formatted(
                survey.down().isEmpty() ? "" : " other than " + downNodes(),
                Durations.brief(refused.knownMillis()));
    return refused.ageMillis().isEmpty()
        ? "No recent request would be refused (%s).".formatted(known)
        : "Recent requests that would be refused (%s):".formatted(known);
  }

  private void writeJson(JsonWriter json) {
    json.field("plan", copyTo.isEmpty() ? "convert" : "copy")
        .field("keyspace", survey.source().getName())
        .fieldIf(!copyTo.isEmpty(), "copy_to", copyTo)
        .object(
            "from", from -> ConversionJson.writeLayout(from, Conversions.layoutOf(survey.source())))
        .object("to", to -> ConversionJson.writeLayout(to, layout))
        .scalar("rows", orNull(survey.size().rows()))
        .scalar("bytes", orNull(survey.size().bytes()))
        .scalar("estimated_millis", orNull(costs.millis()))
        .field("estimated_pause_millis", costs.pauseMillis())
        .objects(
            "disks",
            costs.disks(),
            (fields, disk) ->
                fields
                    .field("node", disk.node())
                    .field("needed_bytes", disk.neededBytes())
                    .field("free_bytes", disk.freeBytes()))
        .array("down", survey.down())
        .include(fields -> Effect.writeJson(fields, effects))
        .objects(
            "refused_uses",
            List.copyOf(refused.ageMillis().entrySet()),
            (fields, use) ->
                fields
                    .field("use", use.getKey().wireName())
                    .field("age_millis", use.getValue().longValue()))
        .field("uses_known_millis", refused.knownMillis());
  }

  private static @Nullable Long orNull(OptionalLong figure) {
    return figure.isPresent() ? Long.valueOf(figure.getAsLong()) : null;
  }
}
