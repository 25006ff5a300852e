<assembly xmlns="http://maven.apache.org/ASSEMBLY/2.2.0"
          xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
          xsi:schemaLocation="http://maven.apache.org/ASSEMBLY/2.2.0 https://maven.apache.org/xsd/assembly-2.2.0.xsd">
  <id>distribution</id>
  <formats>
    <format>tar.gz</format>
  </formats>
  <!-- The modes are explicit, so that they do not depend on the builder's umask. The first match wins. -->
  <fileSets>
    <fileSet>
      <directory>${project.build.directory}/staged</directory>
      <outputDirectory/>
      <includes>
        <include>**/kv</include>
        <include>**/*.sh</include>
        <include>deploy/docker/build</include>
        <include>deploy/kubernetes/roll</include>
        <include>deploy/monitoring/check</include>
        <include>examples/grpc/*</include>
        <include>examples/shop/run</include>
        <include>sdk/*/check</include>
      </includes>
      <fileMode>0755</fileMode>
      <directoryMode>0755</directoryMode>
    </fileSet>
    <fileSet>
      <directory>${project.build.directory}/staged</directory>
      <outputDirectory/>
      <fileMode>0644</fileMode>
      <directoryMode>0755</directoryMode>
    </fileSet>
  </fileSets>
</assembly>
