<!-- The packaging program compiles the jar with this file, and ships the file with the release's version and a profile for each platform. -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>io.github.helenusdb</groupId>
  <artifactId>helenus</artifactId>
  <version>@VERSION@</version>
  <description>A database for tests that is compatible with Apache Cassandra, and starts in milliseconds</description>
  <url>https://github.com/helenusdb/helenus</url>
  <licenses>
    <license><name>Apache-2.0</name></license>
  </licenses>
  <properties>
    <maven.compiler.release>11</maven.compiler.release>
    <project.build.sourceEncoding>UTF-8</project.build.sourceEncoding>
  </properties>
  <dependencies>
    <!-- Only HelenusExtension needs JUnit, and its users bring their own version. -->
    <dependency>
      <groupId>org.junit.jupiter</groupId>
      <artifactId>junit-jupiter-api</artifactId>
      <version>5.14.4</version>
      <scope>provided</scope>
    </dependency>
  </dependencies>
  <build>
    <plugins>
      <plugin>
        <artifactId>maven-compiler-plugin</artifactId>
        <version>3.14.1</version>
        <configuration>
          <compilerArgs>
            <arg>-Xlint:all</arg>
            <arg>-Xdoclint:all,-missing</arg>
          </compilerArgs>
        </configuration>
      </plugin>
    </plugins>
  </build>
  <profiles>
  </profiles>
</project>
