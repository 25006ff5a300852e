package io.capstan.server.config;

import io.capstan.server.config.Values.Given;
import io.capstan.util.SettingText;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The interpreter of settings that name a file or directory.
 *
 * <p>Almost any text is a valid path, so a syntax mistake would select another location instead of
 * failing. Releases 1 and 2 took paths literally, with any quotes and comment. The literal path
 * therefore takes precedence if it is in use.
 */
record PathSettings(
    Path workingDirectory, Map<String, String> environment, Consumer<String> warnings) {

  private record Mistake(String regex, String problem) {}

  private static final Pattern PLAIN = Pattern.compile("[\\w/.+@-]*");

  private static final List<Mistake> MISTAKES =
      List.of(
          new Mistake("^~", "only ~/ is expanded, and only if HOME is set; write the full path"),
          new Mistake(
              "\\$[{(]|\\$[A-Za-z_]|(^|/)\\$\\w|%[A-Za-z_]+%|\\{\\{|`",
              "variables are not expanded; write the full path"),
          new Mistake(
              "\\\\|^[A-Za-z]:/", "it has a backslash or a drive letter; write a Unix path"),
          new Mistake("^\\w+:/", "it is a URL; write a path"),
          new Mistake("[\\p{Cc}\\p{Cf}\\xA0]", "it has an invisible character; type it again"),
          new Mistake("[\"“”„«»]|^['‘’]|['‘’]$", "it has a stray quote; remove that"),
          new Mistake("^[=:>|<{\\[]|[,;]$", "it starts or ends with punctuation; remove that"));

  private static final Pattern UNCLEAR_COMMENT =
      Pattern.compile("\\S[#;].*\\s|\\S//\\s|\\s(!|--|/\\*|<!--)");

  /** Text such as {@code #2} or {@code #old/data}, which is as likely to belong to the path. */
  private static final Pattern PATH_LIKE_COMMENT = Pattern.compile("[#;](\\d|[^\\s/]+/)");

  /** Returns the path of a file that the node reads. */
  Given file(RawSetting written) {
    SettingText text = written.text();
    String intended = text.withHome(environment);
    if (exists(text.literal())) {
      if (!intended.equals(text.literal())) {
        warnings.accept(
            "%s: using the file [%s], because it exists under that literal name. Rename it, or quote its full path."
                .formatted(written.origin(), absolute(text.literal())));
      }
      return written.literal();
    }
    requireClear(written, intended);
    return new Given(intended, written.origin());
  }

  /** Returns the path of the data directory. */
  Given directory(RawSetting written) {
    SettingText text = written.text();
    String intended = text.withHome(environment);
    if (hasData(text.literal())) {
      if (!intended.equals(text.literal()) || problem(text, intended).isPresent()) {
        warnings.accept(
            "%s: keeping the directory [%s], because it has data. Its name is the literal text of the setting, with any quotes or comment. To change it, stop the node, move the directory and correct the setting."
                .formatted(written.origin(), absolute(text.literal())));
      }
      return written.literal();
    }
    requireClear(written, intended);
    if (!hasData(intended)) {
      requireNoDataLeftBehind(written, intended);
      checkNewDirectory(written, intended);
    }
    return new Given(intended, written.origin());
  }

  /** Returns true if a node has used the directory, or if permissions prevent finding out. */
  boolean hasData(String directory) {
    return resolve(directory).filter(Files::isDirectory).stream()
        .flatMap(root -> Stream.of("IDENTITY", "raft").map(root::resolve))
        .anyMatch(entry -> !Files.notExists(entry));
  }

  /** Keeps a node from starting empty because the quotes or comment of its setting were edited. */
  private void requireNoDataLeftBehind(RawSetting written, String intended) {
    if (resolve(intended).isEmpty()) {
      return;
    }
    Optional<Path> earlier =
        LiteralNames.findData(workingDirectory, intended, environment.getOrDefault("HOME", ""));
    if (earlier.isPresent()) {
      throw written.refusal(
          "[%s] has no data, but [%s] has, and its name differs only by quotes, a comment or ~. Rename that directory to the intended path, or move it away to start empty"
              .formatted(absolute(intended), earlier.get()));
    }
  }

  private void checkNewDirectory(RawSetting written, String intended) {
    SettingText text = written.text();
    if (text.quoted()) {
      return;
    }
    if (!text.comment().isEmpty()
        && (PATH_LIKE_COMMENT.matcher(text.comment()).lookingAt()
            || !missingSuffix(text.literal()).contains(text.comment().strip()))) {
      throw written.refusal(
          "\"%s\" may be a comment or part of the path; put the path in quotes"
              .formatted(text.comment().strip()));
    }
    if (!PLAIN.matcher(missingSuffix(intended)).matches()) {
      warnings.accept(
          "%s: the name of the new directory [%s] has spaces or special characters. Check that it is the intended one."
              .formatted(written.origin(), absolute(intended)));
    }
  }

  private void requireClear(RawSetting written, String intended) {
    Optional<String> problem = problem(written.text(), missingSuffix(intended));
    if (problem.isPresent()) {
      throw written.refusal(problem.get());
    }
  }

  private static Optional<String> problem(SettingText text, String path) {
    if (text.problem().isPresent() || PLAIN.matcher(path).matches()) {
      return text.problem();
    }
    if (!text.quoted() && UNCLEAR_COMMENT.matcher(path).find()) {
      return Optional.of("the path seems to include a comment; start comments with a space and #");
    }
    return MISTAKES.stream()
        .filter(mistake -> Pattern.compile(mistake.regex()).matcher(path).find())
        .findFirst()
        .map(mistake -> "cannot use the path [%s]: %s".formatted(text.value(), mistake.problem()));
  }

  /** Returns the end of a path that does not exist yet. Existing names are not second-guessed. */
  private String missingSuffix(String path) {
    int end = path.length();
    while (end > 0 && !exists(path.substring(0, end))) {
      end = Math.max(0, path.lastIndexOf('/', end - 1));
    }
    return path.substring(end);
  }

  private boolean exists(String path) {
    return resolve(path).filter(Files::exists).isPresent();
  }

  private String absolute(String path) {
    return resolve(path).map(found -> found.toAbsolutePath().toString()).orElse(path);
  }

  private Optional<Path> resolve(String path) {
    try {
      return path.isEmpty() ? Optional.empty() : Optional.of(workingDirectory.resolve(path));
    } catch (InvalidPathException e) {
      return Optional.empty();
    }
  }
}
