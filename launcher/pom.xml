<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>dev.cetera</groupId>
    <artifactId>cetera-parent</artifactId>
    <version>0.1.0-SNAPSHOT</version>
  </parent>
  <artifactId>cetera-launcher</artifactId>
  <name>Cetera launcher</name>
  <description>The server program: runs a member or a proxy as a process.</description>
  <dependencies>
    <dependency>
      <groupId>dev.cetera</groupId>
      <artifactId>cetera-server</artifactId>
      <version>${project.version}</version>
    </dependency>
    <dependency>
      <groupId>dev.cetera</groupId>
      <artifactId>cetera-proxy</artifactId>
      <version>${project.version}</version>
    </dependency>
    <dependency>
      <groupId>dev.cetera</groupId>
      <artifactId>cetera-server</artifactId>
      <version>${project.version}</version>
      <type>test-jar</type>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>dev.cetera</groupId>
      <artifactId>cetera-testkit</artifactId>
      <version>${project.version}</version>
      <scope>test</scope>
    </dependency>
    <!-- Optional, because its jar is for the platform of the build. -->
    <dependency>
      <groupId>software.amazon.cryptools</groupId>
      <artifactId>AmazonCorrettoCryptoProvider</artifactId>
      <classifier>${accp.classifier}</classifier>
      <scope>runtime</scope>
      <optional>true</optional>
    </dependency>
  </dependencies>
  <build>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-dependency-plugin</artifactId>
      </plugin>
      <plugin>
        <!-- Removes the signatures from the launcher's copies of bcprov and bcpkix. The JVM would verify them at each start, and
             keeps classes of signed jars out of the AOT cache. Only the JCE provider needs one, which Cetera does not use,
             as it does not use that provider's multi-release classes or the tables of post-quantum algorithms. -->
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-antrun-plugin</artifactId>
        <executions>
          <execution>
            <phase>package</phase>
            <goals>
              <goal>run</goal>
            </goals>
            <configuration>
              <target>
                <zip destfile="${project.build.directory}/bcprov-${bouncycastle.version}.jar" compress="false">
                  <zipfileset src="${org.bouncycastle:bcprov-jdk18on:jar}" excludes="META-INF/**,**/pqc/**/*.properties"/>
                </zip>
                <copy file="${project.build.directory}/bcprov-${bouncycastle.version}.jar" overwrite="true" preservelastmodified="true"
                      tofile="${project.build.directory}/lib/bcprov-jdk18on-${bouncycastle.version}.jar"/>
                <zip destfile="${project.build.directory}/bcpkix-${bouncycastle.version}.jar" compress="false">
                  <zipfileset src="${org.bouncycastle:bcpkix-jdk18on:jar}" excludes="META-INF/**"/>
                </zip>
                <copy file="${project.build.directory}/bcpkix-${bouncycastle.version}.jar" overwrite="true" preservelastmodified="true"
                      tofile="${project.build.directory}/lib/bcpkix-jdk18on-${bouncycastle.version}.jar"/>
              </target>
            </configuration>
          </execution>
          <execution>
            <!-- Records the commit for Product.commit(). It is in this jar because Maven compiles all dependents of a changed
                 jar again. -Dcetera.commit overrides it, for a build in a copy of the sources. -->
            <id>commit</id>
            <phase>process-resources</phase>
            <goals>
              <goal>run</goal>
            </goals>
            <configuration>
              <target>
                <exec executable="sh" outputproperty="cetera.commit" logError="true" failifexecutionfails="false">
                  <arg file="${project.basedir}/../bin/commit.sh"/>
                </exec>
                <property name="cetera.commit" value=""/>
                <echo file="${project.build.directory}/cetera-commit.properties" message="commit=${cetera.commit}"/>
                <!-- Only after a change, because a new jar needs a new AOT cache. -->
                <copy todir="${project.build.outputDirectory}/META-INF" overwrite="true">
                  <fileset file="${project.build.directory}/cetera-commit.properties">
                    <different targetdir="${project.build.outputDirectory}/META-INF"/>
                  </fileset>
                </copy>
              </target>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
