package io.capstan.testing;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaMethodCall;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A search for stages that are assigned to {@code unused}, which silences Error Prone and loses
 * their exceptions. The source gives the last call of each such assignment, and the class file its
 * return type.
 */
final class DiscardedStages {
  private static final Set<String> STAGES =
      Set.of(CompletionStage.class.getName(), CompletableFuture.class.getName());
  private static final Pattern ASSIGNMENT = Pattern.compile("\\bunused\\w* =\\s");

  /** Matches comments and literals too, so that their punctuation is skipped. */
  private static final Pattern TOKEN =
      Pattern.compile("//.*|/\\*(?s:.*?)\\*/|\"(?:[^\"\\\\]|\\\\.)*+\"|'\\\\?.'|(\\w*)\\(|[);]");

  private DiscardedStages() {}

  /** Returns the source locations at which a class discards a stage. */
  static List<String> find(JavaClass type, Path sourceRoot) throws IOException {
    List<JavaMethodCall> stages =
        type.getMethodCallsFromSelf().stream()
            .filter(call -> STAGES.contains(call.getTarget().getRawReturnType().getName()))
            .toList();
    if (stages.isEmpty()) {
      return List.of();
    }
    String file = type.getSourceCodeLocation().getSourceFileName();
    String source =
        Files.readString(sourceRoot.resolve(type.getPackageName().replace('.', '/')).resolve(file));
    return ASSIGNMENT
        .matcher(source)
        .results()
        .map(assignment -> lastCall(source, assignment.end()))
        .filter(last -> stages.stream().anyMatch(last::matches))
        .map(last -> file + ":" + last.line() + " " + last.name())
        .toList();
  }

  /** Returns the last call outside parentheses between an offset and the end of its statement. */
  private static Call lastCall(String source, int offset) {
    Matcher token = TOKEN.matcher(source).region(offset, source.length());
    String name = "";
    int end = offset;
    int depth = 0;
    while (depth >= 0 && token.find() && !(depth == 0 && token.group().equals(";"))) {
      if (token.group().equals(")")) {
        depth--;
      } else if (token.group(1) != null && depth++ == 0) {
        name = token.group(1);
        end = token.end();
      }
    }
    return new Call(name, source.substring(0, end).lines().count());
  }

  private record Call(String name, long line) {
    boolean matches(JavaMethodCall call) {
      return call.getName().equals(name) && call.getLineNumber() == line;
    }
  }
}
