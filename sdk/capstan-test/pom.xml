<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>io.capstan</groupId>
    <artifactId>capstan</artifactId>
    <version>0.1.0-SNAPSHOT</version>
    <relativePath>../../pom.xml</relativePath>
  </parent>

  <artifactId>capstan-test</artifactId>
  <name>Capstan test support</name>
  <description>Clusters for an application's tests, with the nodes' libraries as nested jars</description>

  <properties>
    <nested.jars>${project.build.outputDirectory}/io/capstan/test/lib</nested.jars>
    <test.e2e-forks>1</test.e2e-forks>
  </properties>

  <dependencies>
    <!-- Nested with its dependencies. Optional, so that applications inherit none of them. -->
    <dependency>
      <groupId>io.capstan</groupId>
      <artifactId>jepsen-lite</artifactId>
      <scope>runtime</scope>
      <optional>true</optional>
    </dependency>
    <dependency>
      <groupId>io.capstan</groupId>
      <artifactId>capstan-client</artifactId>
      <version>${project.version}</version>
    </dependency>
    <!-- The application chooses JUnit 5 or 6. -->
    <dependency>
      <groupId>org.junit.jupiter</groupId>
      <artifactId>junit-jupiter-api</artifactId>
      <scope>provided</scope>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-clean-plugin</artifactId>
        <executions>
          <execution>
            <!-- Every nested jar is loaded, so none may be from an earlier build. -->
            <id>stale-jars</id>
            <phase>prepare-package</phase>
            <goals>
              <goal>clean</goal>
            </goals>
            <configuration>
              <excludeDefaultDirectories>true</excludeDefaultDirectories>
              <filesets>
                <fileset>
                  <directory>${nested.jars}</directory>
                </fileset>
              </filesets>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-dependency-plugin</artifactId>
        <configuration>
          <includeScope>runtime</includeScope>
          <excludeArtifactIds>capstan-client</excludeArtifactIds>
        </configuration>
        <executions>
          <execution>
            <!-- Used instead of nested jars until the modules are packaged, as in ./mvnw test. -->
            <id>node-class-path</id>
            <phase>compile</phase>
            <goals>
              <goal>build-classpath</goal>
            </goals>
            <configuration>
              <outputFile>${project.build.directory}/node-class-path.txt</outputFile>
              <outputEncoding>UTF-8</outputEncoding>
            </configuration>
          </execution>
          <execution>
            <id>nested-jars</id>
            <phase>prepare-package</phase>
            <goals>
              <goal>copy-dependencies</goal>
            </goals>
            <configuration>
              <outputDirectory>${nested.jars}</outputDirectory>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-jar-plugin</artifactId>
        <configuration>
          <forceCreation>true</forceCreation>
          <archive>
            <!-- The nested jars are compressed already. -->
            <compress>false</compress>
            <manifestEntries>
              <Automatic-Module-Name>io.capstan.test</Automatic-Module-Name>
            </manifestEntries>
          </archive>
        </configuration>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-failsafe-plugin</artifactId>
        <configuration>
          <!-- Leaves the packaged jars and JUnit, as in an application. -->
          <classpathDependencyExcludes>io.capstan:jepsen-lite,io.capstan:kv-*,io.grpc:*,com.google.*:*,ch.qos.logback:*,org.rocksdb:*</classpathDependencyExcludes>
        </configuration>
      </plugin>
    </plugins>
  </build>
</project>
