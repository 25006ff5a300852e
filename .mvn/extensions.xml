<?xml version="1.0" encoding="UTF-8"?>
<extensions xmlns="http://maven.apache.org/EXTENSIONS/1.1.0">
  <!-- Builds the critical path first. Maven's scheduler starts jepsen-lite last, which leaves a core idle.
       Extensions load before pom.xml, so the version cannot be defined there. -->
  <extension>
    <groupId>io.takari.maven</groupId>
    <artifactId>takari-smart-builder</artifactId>
    <version>1.2.0</version>
  </extension>
</extensions>
