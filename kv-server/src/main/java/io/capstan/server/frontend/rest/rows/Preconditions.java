package io.capstan.server.frontend.rest.rows;

import com.google.protobuf.ByteString;
import io.capstan.server.frontend.http.WebRequest;
import io.capstan.server.frontend.http.WebResponse;
import io.capstan.server.frontend.rest.call.Errors;
import io.capstan.server.frontend.rest.call.Scalars;
import io.capstan.v1.CompareAndSet;
import java.util.List;
import java.util.stream.Stream;

/**
 * The entity tags of If-Match and If-None-Match (RFC 9110, section 13). A tag may lack its quotes,
 * as a version from a JSON body does.
 */
record Preconditions(List<String> match, List<String> noneMatch) {
  private static final String ANY = "*";
  private static final int TAGS_MAX = 16;
  private static final String WEAK = "W/";
  private static final Preconditions NONE = new Preconditions(List.of(), List.of());

  static Preconditions of(WebRequest request) {
    if (request.headerValues("If-Match").isEmpty()
        && request.headerValues("If-None-Match").isEmpty()) {
      return NONE;
    }
    List<String> match = tags(request, "If-Match");
    Errors.require(
        match.stream().noneMatch(tag -> tag.startsWith(WEAK)),
        "If-Match needs a strong ETag; remove the W/ that a proxy has added");
    return new Preconditions(match, tags(request, "If-None-Match"));
  }

  private static List<String> tags(WebRequest request, String name) {
    List<String> tags =
        request.headerValues(name).stream()
            .flatMap(line -> Stream.of(line.split(",", -1)))
            .map(String::strip)
            .toList();
    Errors.require(!tags.contains(""), name + " has an empty value; send an ETag or *");
    return tags;
  }

  /** Adds the ETag header, unless the version is empty because there is no row. */
  static WebResponse tagged(WebResponse response, ByteString version) {
    return version.isEmpty()
        ? response
        : response.withHeader("ETag", '"' + Scalars.hex(version) + '"');
  }

  boolean isEmpty() {
    return match.isEmpty() && noneMatch.isEmpty();
  }

  boolean failsMatch(ByteString version) {
    return !match.isEmpty() && !contains(match, version);
  }

  boolean isUnmodified(ByteString version) {
    return !noneMatch.isEmpty() && contains(noneMatch, version);
  }

  private static boolean contains(List<String> tags, ByteString version) {
    return tags.contains(ANY)
        || tags.stream()
            .map(tag -> Scalars.unquoted(tag.startsWith(WEAK) ? tag.substring(WEAK.length()) : tag))
            .anyMatch(Scalars.hex(version)::equalsIgnoreCase);
  }

  /** Returns the conditions of which a write needs one. Tags that no row can have are left out. */
  List<CompareAndSet> alternatives() {
    if (match.isEmpty() && noneMatch.equals(List.of(ANY))) {
      return List.of(CompareAndSet.newBuilder().setAbsent(true).build());
    }
    if (noneMatch.isEmpty() && match.equals(List.of(ANY))) {
      return List.of(CompareAndSet.newBuilder().setPresent(true).build());
    }
    Errors.require(
        noneMatch.isEmpty() && !match.contains(ANY) && match.size() <= TAGS_MAX,
        "a write takes one condition: If-Match with * or up to %d ETags, or If-None-Match: *"
            .formatted(TAGS_MAX));
    return match.stream()
        .flatMap(tag -> Scalars.version(Scalars.unquoted(tag)).stream())
        .map(version -> CompareAndSet.newBuilder().setVersion(version).build())
        .toList();
  }
}
