import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;

/**
 * The writer of the SBOM and the third-party notices of a staged archive. It matches each jar to a
 * component of Maven's SBOM by checksum, and fails if a jar or its license is not accounted for.
 */
final class Inventory {
  private static final ObjectMapper JSON = new ObjectMapper();
  private static final Path CLIENT = Path.of("sdk/capstan-client");
  private static final Path SUPPLEMENT = Path.of("deploy/release/notices.txt");
  private static final Pattern LEGAL_FILE = Pattern.compile("META-INF/.*(LICENSE|NOTICE)[^/]*");
  private static final String RULE = "\n" + "=".repeat(100) + "\n";

  private final Path staged;
  private final ObjectNode sbom = read(Path.of("deploy"));
  private final String supplement = Files.readString(SUPPLEMENT);
  private final StringBuilder notices = new StringBuilder();
  private final Map<String, List<String>> filesByText = new LinkedHashMap<>();

  private Inventory(Path staged) throws IOException {
    this.staged = staged;
  }

  public static void main(String[] arguments) throws Exception {
    var inventory = new Inventory(Path.of(arguments[0]));
    try (Stream<Path> files = Files.walk(inventory.staged)) {
      for (Path jar : files.filter(file -> file.toString().endsWith(".jar")).sorted().toList()) {
        inventory.add(jar);
      }
    }
    inventory.write();
  }

  private static ObjectNode read(Path module) throws IOException {
    return (ObjectNode) JSON.readTree(module.resolve("target/bom.json").toFile());
  }

  private void add(Path jar) throws IOException, NoSuchAlgorithmException {
    String location = staged.relativize(jar).toString();
    byte[] digest = MessageDigest.getInstance("SHA-256").digest(Files.readAllBytes(jar));
    String sha256 = HexFormat.of().formatHex(digest);
    ObjectNode component = componentOf(location, sha256);
    component.putArray("hashes").addObject().put("alg", "SHA-256").put("content", sha256);
    component.putObject("evidence").putArray("occurrences").addObject().put("location", location);
    if (component.get("group").asText().equals("org.jline")) {
      // The CycloneDX plugin takes JLine's "The BSD License" for BSD-4-Clause.
      component.putArray("licenses").addObject().putObject("license").put("id", "BSD-3-Clause");
    }
    if (!inspect(jar, location, component)) {
      requireLicenseText(component);
    }
    notices.append("\n" + location + "\n    " + describe(component) + "\n");
    for (JsonNode part : component.path("components")) {
      notices.append("    contains " + describe(part) + "\n");
    }
  }

  private ObjectNode componentOf(String location, String sha256) throws IOException {
    if (location.equals("lib/kv.jar")) {
      return ((ObjectNode) sbom.at("/metadata/component")).put("type", "application");
    }
    if (location.startsWith("client/")) {
      return addClient();
    }
    for (JsonNode component : sbom.get("components")) {
      if (component.path("hashes").findValuesAsText("content").contains(sha256)) {
        return (ObjectNode) component;
      }
    }
    throw new IllegalStateException(location + " is not a dependency of deploy/pom.xml");
  }

  /** Adds the client library, with the dependencies that its POM selects for shading. */
  private ObjectNode addClient() throws IOException {
    ObjectNode clientSbom = read(CLIENT);
    ObjectNode client = (ObjectNode) clientSbom.at("/metadata/component");
    String pom = Files.readString(CLIENT.resolve("pom.xml"));
    for (JsonNode library : clientSbom.get("components")) {
      String include = "<include>" + library.get("group").asText() + ":";
      if (pom.contains(include + "*<") || pom.contains(include + library.get("name").asText())) {
        ObjectNode part = (ObjectNode) library;
        client.withArray("components").add(part.remove(List.of("bom-ref", "hashes")));
      }
    }
    sbom.withArray("components").add(client);
    return client;
  }

  /** Records a jar's legal files and embedded libraries. Returns true if it has a legal file. */
  private boolean inspect(Path jar, String location, ObjectNode component) throws IOException {
    boolean found = false;
    try (var zip = new ZipFile(jar.toFile())) {
      for (ZipEntry entry : Collections.list(zip.entries())) {
        String name = entry.getName();
        if (LEGAL_FILE.matcher(name).matches()) {
          String text = new String(zip.getInputStream(entry).readAllBytes(), UTF_8).strip();
          filesByText.computeIfAbsent(text, key -> new ArrayList<>()).add(location + ": " + name);
          found = true;
        } else if (name.endsWith("/pom.properties")) {
          var pom = new Properties();
          pom.load(zip.getInputStream(entry));
          addEmbedded(component, pom);
        }
      }
    }
    return found;
  }

  private static void addEmbedded(ObjectNode component, Properties pom) {
    String group = pom.getProperty("groupId");
    String name = pom.getProperty("artifactId");
    String version = pom.getProperty("version");
    if (!name.equals(component.get("name").asText())) {
      ObjectNode part = component.withArray("components").addObject().put("type", "library");
      part.put("group", group).put("name", name).put("version", version);
      part.put("purl", "pkg:maven/" + group + "/" + name + "@" + version);
    }
  }

  private void requireLicenseText(JsonNode component) {
    String group = "[" + component.get("group").asText() + "]";
    if (!licenses(component).contains("Apache-2.0") && !supplement.contains(group)) {
      throw new IllegalStateException(
          "%s has no license file; add its notice to %s, marked %s"
              .formatted(describe(component), SUPPLEMENT, group));
    }
  }

  private static List<String> licenses(JsonNode component) {
    return Stream.of("id", "name", "expression")
        .flatMap(field -> component.path("licenses").findValuesAsText(field).stream())
        .toList();
  }

  private static String describe(JsonNode component) {
    List<String> coordinates =
        Stream.of("group", "name", "version").map(field -> component.get(field).asText()).toList();
    return (String.join(":", coordinates) + "  " + String.join(", ", licenses(component))).strip();
  }

  private void write() throws IOException {
    // These links come from the libraries' POMs, and include their repositories and build servers.
    sbom.findParents("externalReferences")
        .forEach(component -> ((ObjectNode) component).remove("externalReferences"));
    Files.writeString(staged.resolve("sbom.cdx.json"), sbom.toPrettyString() + "\n");
    notices.insert(0, supplement + RULE + "Jars, and the licenses that their POMs declare" + RULE);
    filesByText.forEach(
        (text, files) -> notices.append(RULE + String.join("\n", files) + RULE + text + "\n"));
    Files.writeString(staged.resolve("THIRD-PARTY-NOTICES.txt"), notices);
  }
}
