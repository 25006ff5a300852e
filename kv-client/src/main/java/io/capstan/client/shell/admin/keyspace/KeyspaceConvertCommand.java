package io.capstan.client.shell.admin.keyspace;

import io.capstan.client.routing.ClusterView;
import io.capstan.client.shell.CommandFailed;
import io.capstan.client.shell.Confirmation;
import io.capstan.client.shell.Terminal;
import io.capstan.client.shell.admin.conversion.ConversionText;
import io.capstan.protocol.Conversions;
import io.capstan.v1.Conversion;
import io.capstan.v1.Keyspace;
import io.capstan.v1.KeyspaceLayout;
import picocli.CommandLine.Command;

/** The {@code kv keyspace convert} command. */
@Command(
    name = "convert",
    description = {
      "Changes the mode, hash tags, registers or pin of a keyspace while it serves.",
      "",
      "The command shows a plan, and asks. The cluster then copies the rows, and holds requests",
      "briefly while it switches to the copy. The name, grants, values and expiry times remain.",
      "Ctrl-C ends only the wait. The command can be repeated, and then waits again."
    },
    footer = {
      ConversionCommand.EXIT_CODES,
      "%nExamples:",
      "  kv keyspace convert carts --mode eventual --plan",
      "  kv keyspace convert carts --mode strong --yes",
      "  kv keyspace convert issues --tag-parts 1",
      "  kv keyspace convert issues --cancel"
    })
final class KeyspaceConvertCommand extends ConversionCommand {
  KeyspaceConvertCommand(Terminal terminal) {
    super(terminal);
  }

  @Override
  String copyTo() {
    return "";
  }

  @Override
  boolean isNeeded(ClusterView view, Keyspace source) {
    if (layout.isEmpty()) {
      requireFinished(source);
      return false;
    }
    KeyspaceLayout wanted = layout.applyTo(source);
    boolean rewritesKeys =
        wanted.getTagParts() > 0 && wanted.getTagParts() != source.getOrigin().getTagParts();
    return rewritesKeys
        || !wanted.toBuilder().clearTagParts().build().equals(Conversions.layoutOf(source));
  }

  /** Throws unless a conversion has produced the keyspace, and no later one was abandoned. */
  private void requireFinished(Keyspace source) {
    if (source.getConversion().getState() == Conversion.State.STATE_FAILED) {
      throw CommandFailed.refused(
          ConversionText.failure(source), "to try again, repeat the command with its options");
    }
    if (source.getConversionAbandoned()) {
      throw CommandFailed.refused(
          "the latest conversion of \"%s\" was canceled or has failed; the keyspace is %s"
              .formatted(name, ConversionText.layout(Conversions.layoutOf(source))),
          "to try again, repeat the command with its options");
    }
    if (!source.hasOrigin() || !source.getOrigin().getCopyOf().isEmpty()) {
      throw CommandFailed.usage(
          "no conversion of \"%s\" is running, and no change was given; the keyspace is %s"
              .formatted(name, ConversionText.layout(Conversions.layoutOf(source))),
          "give an option such as --mode; see kv keyspace convert --help");
    }
  }

  @Override
  boolean isAgreed() {
    return confirmed
        || Confirmation.given(
            terminal,
            "Converting \"%s\" affects applications as the plan says".formatted(name),
            "Continue?");
  }
}
