<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <groupId>dev.cetera</groupId>
  <artifactId>cetera-parent</artifactId>
  <version>0.1.0-SNAPSHOT</version>
  <packaging>pom</packaging>
  <name>Cetera</name>
  <description>etcd for the JVM: a drop-in member of etcd 3.3 to 3.7 clusters</description>
  <inceptionYear>2026</inceptionYear>
  <licenses>
    <license>
      <name>Apache-2.0</name>
      <url>https://www.apache.org/licenses/LICENSE-2.0</url>
    </license>
  </licenses>

  <!-- docs/architecture.md shows which module depends on which. -->
  <modules>
    <module>testkit</module>
    <module>api</module>
    <module>compat</module>
    <module>raft</module>
    <module>storage</module>
    <module>state</module>
    <module>client</module>
    <module>client-shaded</module>
    <module>console</module>
    <module>ctl</module>
    <module>server</module>
    <module>proxy</module>
    <module>launcher</module>
    <module>junit</module>
    <module>spring-boot-starter</module>
    <module>lab</module>
    <module>bom</module>
  </modules>

  <properties>
    <project.build.sourceEncoding>UTF-8</project.build.sourceEncoding>
    <project.build.outputTimestamp>2026-11-22T00:00:00Z</project.build.outputTimestamp>
    <maven.compiler.release>25</maven.compiler.release>
    <!-- The JUnit tags of the tests to run. The profiles at the end select the other tiers (docs/testing.md). -->
    <cetera.test.tags>none()</cetera.test.tags>
    <!-- Whether the tests with the tag "variants" run all their cases. -->
    <cetera.variants>true</cetera.variants>
    <!-- Most modules' tests run too briefly for C2 to pay off. Modules with simulations set cetera.test.jit to
         cetera.test.c2, which omits C2's costliest inlining and loop optimizations. -->
    <cetera.test.jit>-XX:TieredStopAtLevel=1</cetera.test.jit>
    <cetera.test.c2>-XX:LoopUnrollLimit=0 -XX:-UseSuperWord -XX:-PartialPeelLoop -XX:-LoopUnswitching -XX:-RangeCheckElimination -XX:-UseProfiledLoopPredicate -XX:FreqInlineSize=100 -XX:InlineSmallCode=1000</cetera.test.c2>
    <!-- Whether tests record where each Netty buffer is allocated (docs/testing.md). -->
    <cetera.leaks.stacks>false</cetera.leaks.stacks>

    <grpc.version>1.86.0</grpc.version>
    <netty.version>4.2.22.Final</netty.version>
    <guava.version>33.8.0-android</guava.version>
    <protobuf.version>4.37.1</protobuf.version>
    <!-- Generated code runs on its own protobuf release and on later ones, so api and client use the oldest line that
         applications may have (docs/java-client.md). The other modules run on ${protobuf.version}. -->
    <protobuf.generator.version>3.25.0</protobuf.generator.version>
    <protobuf.client.version>3.25.9</protobuf.client.version>
    <gson.version>2.15.0</gson.version>
    <bcrypt.version>0.10.2</bcrypt.version>
    <jose.version>10.11.2</jose.version>
    <awssdk.version>2.61.10</awssdk.version>
    <slf4j.version>2.0.20</slf4j.version>
    <jagged.version>1.0.0</jagged.version>
    <datasketches.version>9.1.0</datasketches.version>
    <!-- The gRPC sender of later releases cannot be obtained. -->
    <opentelemetry.version>1.68.0</opentelemetry.version>
    <opentelemetry.proto.version>1.11.0-alpha</opentelemetry.proto.version>
    <snakeyaml.version>3.2</snakeyaml.version>
    <picocli.version>4.7.7</picocli.version>
    <bouncycastle.version>1.87</bouncycastle.version>
    <accp.version>2.5.0</accp.version>
    <!-- On a platform without a jar of its own, this one does not load, and the JDK's providers are used. -->
    <accp.classifier>linux-x86_64</accp.classifier>
    <hdrhistogram.version>2.2.2</hdrhistogram.version>
    <jspecify.version>1.0.1</jspecify.version>
    <errorprone.version>2.54.0</errorprone.version>
    <nullaway.version>0.14.4</nullaway.version>
    <palantir.version>2.103.0</palantir.version>
    <junit.version>6.1.3</junit.version>
    <assertj.version>3.27.7</assertj.version>
    <jetcd.version>0.8.7</jetcd.version>
    <jmh.version>1.37</jmh.version>
  </properties>

  <dependencyManagement>
    <dependencies>
      <dependency>
        <groupId>io.grpc</groupId>
        <artifactId>grpc-bom</artifactId>
        <version>${grpc.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
      <dependency>
        <groupId>io.netty</groupId>
        <artifactId>netty-bom</artifactId>
        <version>${netty.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
      <dependency>
        <groupId>com.google.guava</groupId>
        <artifactId>guava</artifactId>
        <version>${guava.version}</version>
      </dependency>
      <dependency>
        <groupId>com.google.protobuf</groupId>
        <artifactId>protobuf-bom</artifactId>
        <version>${protobuf.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
      <dependency>
        <groupId>org.junit</groupId>
        <artifactId>junit-bom</artifactId>
        <version>${junit.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
      <dependency>
        <groupId>com.google.code.gson</groupId>
        <artifactId>gson</artifactId>
        <version>${gson.version}</version>
      </dependency>
      <dependency>
        <groupId>at.favre.lib</groupId>
        <artifactId>bcrypt</artifactId>
        <version>${bcrypt.version}</version>
      </dependency>
      <dependency>
        <groupId>com.nimbusds</groupId>
        <artifactId>nimbus-jose-jwt</artifactId>
        <version>${jose.version}</version>
      </dependency>
      <dependency>
        <groupId>org.bouncycastle</groupId>
        <artifactId>bcpkix-jdk18on</artifactId>
        <version>${bouncycastle.version}</version>
      </dependency>
      <dependency>
        <groupId>software.amazon.cryptools</groupId>
        <artifactId>AmazonCorrettoCryptoProvider</artifactId>
        <version>${accp.version}</version>
        <classifier>${accp.classifier}</classifier>
      </dependency>
      <dependency>
        <groupId>org.snakeyaml</groupId>
        <artifactId>snakeyaml-engine</artifactId>
        <version>${snakeyaml.version}</version>
      </dependency>
      <dependency>
        <groupId>info.picocli</groupId>
        <artifactId>picocli</artifactId>
        <version>${picocli.version}</version>
      </dependency>
      <dependency>
        <groupId>org.hdrhistogram</groupId>
        <artifactId>HdrHistogram</artifactId>
        <version>${hdrhistogram.version}</version>
      </dependency>
      <dependency>
        <groupId>org.jspecify</groupId>
        <artifactId>jspecify</artifactId>
        <version>${jspecify.version}</version>
      </dependency>
      <dependency>
        <groupId>org.assertj</groupId>
        <artifactId>assertj-core</artifactId>
        <version>${assertj.version}</version>
      </dependency>
      <dependency>
        <groupId>io.etcd</groupId>
        <artifactId>jetcd-core</artifactId>
        <version>${jetcd.version}</version>
      </dependency>
      <dependency>
        <groupId>org.openjdk.jmh</groupId>
        <artifactId>jmh-core</artifactId>
        <version>${jmh.version}</version>
      </dependency>
    </dependencies>
  </dependencyManagement>

  <dependencies>
    <dependency>
      <groupId>org.jspecify</groupId>
      <artifactId>jspecify</artifactId>
      <scope>provided</scope>
    </dependency>
    <dependency>
      <groupId>com.google.errorprone</groupId>
      <artifactId>error_prone_annotations</artifactId>
      <version>${errorprone.version}</version>
      <scope>provided</scope>
    </dependency>
    <dependency>
      <groupId>org.junit.jupiter</groupId>
      <artifactId>junit-jupiter</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.assertj</groupId>
      <artifactId>assertj-core</artifactId>
      <scope>test</scope>
    </dependency>
    <!-- Benches (`*Bench`) stand beside the tests of what they measure; `bin/lab micro` runs them. -->
    <dependency>
      <groupId>org.openjdk.jmh</groupId>
      <artifactId>jmh-core</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <build>
    <finalName>${project.artifactId}</finalName>
    <pluginManagement>
      <plugins>
        <plugin>
          <groupId>io.github.ascopes</groupId>
          <artifactId>protobuf-maven-plugin</artifactId>
          <version>5.1.14</version>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-clean-plugin</artifactId>
          <version>3.5.0</version>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-resources-plugin</artifactId>
          <version>3.5.0</version>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-install-plugin</artifactId>
          <version>3.2.0</version>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-deploy-plugin</artifactId>
          <version>3.2.0</version>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-jar-plugin</artifactId>
          <version>3.5.1</version>
          <configuration>
            <!-- Maven resolves test jars even with -Dmaven.test.skip, so they are built then too, and are empty. -->
            <skip>false</skip>
          </configuration>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-dependency-plugin</artifactId>
          <version>3.11.0</version>
          <executions>
            <execution>
              <!-- For the modules that bin/ starts: target/lib beside their own jar is their class path. -->
              <id>class-path</id>
              <phase>package</phase>
              <goals>
                <goal>copy-dependencies</goal>
              </goals>
              <configuration>
                <includeScope>runtime</includeScope>
                <outputDirectory>${project.build.directory}/lib</outputDirectory>
              </configuration>
            </execution>
          </executions>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-antrun-plugin</artifactId>
          <version>3.2.0</version>
          <executions>
            <execution>
              <!-- For the modules that bin/ starts. Removes ACCP's signature, because the AOT cache omits signed jars.
                   Moves its library out of the jar, so that loading it needs no writable and executable directory.
                   Keeps one HMAC test vector for each hash: ACCP checks them at each start, and all of them took a tenth
                   of a command's CPU time. The unit tests use the published jar. -->
              <id>unpack-accp</id>
              <phase>package</phase>
              <goals>
                <goal>run</goal>
              </goals>
              <configuration>
                <target>
                  <property name="accp.name" value="AmazonCorrettoCryptoProvider-${accp.version}-${accp.classifier}.jar"/>
                  <pathconvert property="accp.jar">
                    <restrict>
                      <path refid="maven.runtime.classpath"/>
                      <name name="${accp.name}"/>
                    </restrict>
                  </pathconvert>
                  <copy todir="${project.build.directory}/accp-${accp.version}" preservelastmodified="true">
                    <zipfileset src="${accp.jar}" includes="**/hmac.txt"/>
                    <filterchain>
                      <linecontains>
                        <!-- The key of test case 2 in RFC 2202 and RFC 4231. -->
                        <contains value="4a656665"/>
                      </linecontains>
                    </filterchain>
                  </copy>
                  <fail message="ACCP's HMAC test vectors have changed">
                    <condition>
                      <length length="0">
                        <fileset dir="${project.build.directory}/accp-${accp.version}"/>
                      </length>
                    </condition>
                  </fail>
                  <zip destfile="${project.build.directory}/${accp.name}" compress="false">
                    <zipfileset src="${accp.jar}" excludes="META-INF/**,**/*.so,**/hmac.txt"/>
                    <fileset dir="${project.build.directory}/accp-${accp.version}"/>
                  </zip>
                  <copy file="${project.build.directory}/${accp.name}" todir="${project.build.directory}/lib" overwrite="true"
                        preservelastmodified="true"/>
                  <unzip src="${accp.jar}" dest="${project.build.directory}/lib/native" overwrite="false">
                    <patternset includes="**/*.so"/>
                    <flattenmapper/>
                  </unzip>
                </target>
              </configuration>
            </execution>
          </executions>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-surefire-plugin</artifactId>
          <version>3.7.0</version>
          <configuration>
            <groups>${cetera.test.tags}</groups>
            <!-- The parallel collector needs less CPU time than G1. With this -Xmx it reports a heap of 2 GiB.
                 Huge pages, which only Linux has, save page faults. These are slow in virtual machines. -->
            <argLine>--enable-native-access=ALL-UNNAMED -Xmx2304m -XX:+UseParallelGC -XX:+IgnoreUnrecognizedVMOptions -XX:+UseTransparentHugePages ${cetera.test.jit}</argLine>
            <environmentVariables>
              <!-- As for the server: the system's own words, which Java passes on, are English then. -->
              <LC_ALL>C.UTF-8</LC_ALL>
              <!-- No test may look for AWS credentials outside this machine. -->
              <AWS_EC2_METADATA_DISABLED>true</AWS_EC2_METADATA_DISABLED>
            </environmentVariables>
            <systemPropertyVariables>
              <cetera.variants>${cetera.variants}</cetera.variants>
              <!-- A test that hangs fails by its name. Long runs can set another value with -D. -->
              <junit.jupiter.execution.timeout.default>20m</junit.jupiter.execution.timeout.default>
              <!-- Registers the testkit's NettyLeakExtension, and no extension of a library. -->
              <junit.jupiter.extensions.autodetection.enabled>true</junit.jupiter.extensions.autodetection.enabled>
              <junit.jupiter.extensions.autodetection.include>dev.cetera.testkit.*</junit.jupiter.extensions.autodetection.include>
              <io.netty.util.LeakPresenceDetector.trackCreationStack>${cetera.leaks.stacks}</io.netty.util.LeakPresenceDetector.trackCreationStack>
              <io.grpc.netty.shaded.io.netty.util.LeakPresenceDetector.trackCreationStack>${cetera.leaks.stacks}</io.grpc.netty.shaded.io.netty.util.LeakPresenceDetector.trackCreationStack>
            </systemPropertyVariables>
            <trimStackTrace>false</trimStackTrace>
          </configuration>
        </plugin>
      </plugins>
    </pluginManagement>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-enforcer-plugin</artifactId>
        <version>3.8.0</version>
        <executions>
          <execution>
            <id>require-tools</id>
            <goals>
              <goal>enforce</goal>
            </goals>
            <configuration>
              <rules>
                <requireJavaVersion>
                  <version>[25,)</version>
                  <message>Cetera needs JDK 25 or newer, and Maven runs on ${java.version}: set JAVA_HOME, or run bin/test.</message>
                </requireJavaVersion>
                <requireMavenVersion>
                  <version>[3.10,)</version>
                  <message>Cetera needs Maven 3.10 or newer, and this is ${maven.version}. bin/cetera and bin/test fetch it into ~/.cache/cetera/apache-maven-*: put its bin first on the PATH.</message>
                </requireMavenVersion>
              </rules>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-compiler-plugin</artifactId>
        <version>3.16.0</version>
        <configuration>
          <parameters>true</parameters>
        </configuration>
        <executions>
          <execution>
            <id>default-testCompile</id>
            <configuration>
              <annotationProcessorPaths combine.children="append">
                <path>
                  <groupId>org.openjdk.jmh</groupId>
                  <artifactId>jmh-generator-annprocess</artifactId>
                  <version>${jmh.version}</version>
                </path>
              </annotationProcessorPaths>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>

  <!-- "analysis" and "format" are on unless -Dquick is given, as the launchers in bin/ do. Both use the compiler's
       internals, so each is limited to the JDKs that it supports. bin/test reports what is skipped. -->
  <profiles>
    <profile>
      <id>analysis</id>
      <activation>
        <property>
          <name>!quick</name>
        </property>
        <jdk>[25,28)</jdk>
      </activation>
      <build>
        <plugins>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-compiler-plugin</artifactId>
            <configuration>
              <showWarnings>true</showWarnings>
              <compilerArgs>
                <arg>-Xlint:all,-processing,-requires-automatic,-exports</arg>
                <arg>-Werror</arg>
                <arg>-XDcompilePolicy=simple</arg>
                <arg>--should-stop=ifError=FLOW</arg>
                <arg>-XDaddTypeAnnotationsToSymbol=true</arg>
                <!-- Error Prone uses compiler internals, which .mvn/jvm.config exports. -->
                <arg>-Xplugin:ErrorProne -XepExcludedPaths:.*/generated-(test-)?sources/.* -Xep:ArrayRecordComponent:OFF -Xep:NullAway:ERROR -XepOpt:NullAway:OnlyNullMarked=true -XepOpt:NullAway:JSpecifyMode=true -XepOpt:NullAway:CustomInitializerAnnotations=org.openjdk.jmh.annotations.Setup</arg>
              </compilerArgs>
              <annotationProcessorPaths>
                <path>
                  <groupId>com.google.errorprone</groupId>
                  <artifactId>error_prone_core</artifactId>
                  <version>${errorprone.version}</version>
                </path>
                <path>
                  <groupId>com.uber.nullaway</groupId>
                  <artifactId>nullaway</artifactId>
                  <version>${nullaway.version}</version>
                </path>
              </annotationProcessorPaths>
            </configuration>
          </plugin>
        </plugins>
      </build>
    </profile>
    <profile>
      <id>arm64</id>
      <activation>
        <os>
          <arch>aarch64</arch>
        </os>
      </activation>
      <properties>
        <accp.classifier>linux-aarch_64</accp.classifier>
      </properties>
    </profile>
    <profile>
      <id>format</id>
      <activation>
        <property>
          <name>!quick</name>
        </property>
        <jdk>[25,27)</jdk>
      </activation>
      <build>
        <plugins>
          <plugin>
            <groupId>com.diffplug.spotless</groupId>
            <artifactId>spotless-maven-plugin</artifactId>
            <version>3.12.0</version>
            <configuration>
              <java>
                <includes>
                  <include>src/*/java/**/*.java</include>
                  <include>examples/*/src/*/java/**/*.java</include>
                </includes>
                <palantirJavaFormat>
                  <version>${palantir.version}</version>
                </palantirJavaFormat>
                <removeUnusedImports/>
              </java>
            </configuration>
            <executions>
              <execution>
                <id>check-format</id>
                <phase>process-sources</phase>
                <goals>
                  <goal>check</goal>
                </goals>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
    <profile>
      <!-- Adds sources, Javadoc, the licence text and NOTICE to the artifacts (docs/java-client.md). -->
      <id>release</id>
      <build>
        <plugins>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-resources-plugin</artifactId>
            <executions>
              <execution>
                <id>licence</id>
                <phase>process-resources</phase>
                <goals>
                  <goal>copy-resources</goal>
                </goals>
                <configuration>
                  <outputDirectory>${project.build.outputDirectory}/META-INF</outputDirectory>
                  <resources>
                    <resource>
                      <directory>${maven.multiModuleProjectDirectory}</directory>
                      <includes>
                        <include>LICENSE</include>
                        <include>NOTICE</include>
                      </includes>
                    </resource>
                  </resources>
                </configuration>
              </execution>
            </executions>
          </plugin>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-source-plugin</artifactId>
            <version>3.5.0</version>
            <executions>
              <execution>
                <id>sources</id>
                <goals>
                  <goal>jar-no-fork</goal>
                </goals>
              </execution>
            </executions>
          </plugin>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-javadoc-plugin</artifactId>
            <version>3.12.0</version>
            <configuration>
              <doclint>none</doclint>
              <quiet>true</quiet>
              <notimestamp>true</notimestamp>
              <use>false</use>
              <show>public</show>
              <bottom>Licensed under the Apache License, Version 2.0.</bottom>
              <detectOfflineLinks>false</detectOfflineLinks>
              <!-- The fonts would add 4 MB to each jar. -->
              <additionalOptions>--no-fonts</additionalOptions>
              <additionalJOptions>
                <option>-J-XX:TieredStopAtLevel=1</option>
                <option>-J-XX:+UseSerialGC</option>
              </additionalJOptions>
            </configuration>
            <executions>
              <execution>
                <id>javadoc</id>
                <goals>
                  <goal>jar</goal>
                </goals>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
    <profile>
      <!-- A test that -Dtest names runs whatever its tier. -->
      <id>named-tests</id>
      <activation>
        <property>
          <name>test</name>
        </property>
      </activation>
      <properties>
        <cetera.test.tags>none() | any()</cetera.test.tags>
        <surefire.failIfNoSpecifiedTests>false</surefire.failIfNoSpecifiedTests>
      </properties>
    </profile>
    <profile>
      <!-- Adds the first tier's one test that needs etcd. This profile and the next two need "mvn verify". -->
      <id>smoke</id>
      <properties>
        <cetera.test.tags>none() | smoke</cetera.test.tags>
      </properties>
    </profile>
    <profile>
      <id>interop</id>
      <properties>
        <cetera.test.tags>interop &amp; !release</cetera.test.tags>
        <cetera.variants>false</cetera.variants>
      </properties>
    </profile>
    <profile>
      <id>release-tests</id>
      <properties>
        <cetera.test.tags>release | variants</cetera.test.tags>
      </properties>
    </profile>
  </profiles>
</project>
