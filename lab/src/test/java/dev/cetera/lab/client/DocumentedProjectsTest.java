package dev.cetera.lab.client;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.StringReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import javax.xml.parsers.DocumentBuilderFactory;
import javax.xml.xpath.XPathConstants;
import javax.xml.xpath.XPathFactory;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.w3c.dom.NodeList;
import org.xml.sax.InputSource;

/// Compares the POMs in the manual with those in `examples`, which [ExamplesInteropTest] builds and runs.
class DocumentedProjectsTest {
    private static final Path ROOT = Path.of("..");
    private static final String ARTIFACTS = "/project/parent | /project/dependencies/* | /project/build/plugins/*";

    /// `extras` matches the artifacts that the example needs and the page does not.
    @ParameterizedTest
    @CsvSource({
        "java-client.md, service-discovery, cetera-server|maven-resources-plugin",
        "junit.md, junit-partition, jetcd-core|maven-resources-plugin",
        "spring-boot.md, spring-boot, .*-webmvc|.*-actuator|cetera-junit|junit-jupiter"
    })
    void documentedPomMatchesItsExampleProject(String page, String example, String extras) throws Exception {
        var documented = firstBlock(page, "xml");
        var examplePom = Files.readString(ROOT.resolve("examples/" + example + "/pom.xml"));
        var bom = artifacts(examplePom, "/project/dependencyManagement/dependencies/*", "");
        var version = bom.getFirst().split(":", -1)[2];

        assertThat(artifacts(documented, ARTIFACTS, ""))
                .containsExactlyElementsOf(artifacts(examplePom, ARTIFACTS, version).stream()
                        .filter(artifact -> !artifact.split(":", -1)[1].matches(extras))
                        .toList());
        assertThat(documented)
                .contains("<url>file:///path/to/dist/maven</url>")
                .contains("--enable-native-access=ALL-UNNAMED --sun-misc-unsafe-memory-access=allow");
    }

    /// Returns the first code block of a language in a page of the manual.
    static String firstBlock(String page, String language) throws IOException {
        var blocks = Pattern.compile("(?s)```" + language + "\n(.*?)```")
                .matcher(Files.readString(ROOT.resolve("docs").resolve(page)));
        return blocks.results().findFirst().orElseThrow().group(1);
    }

    /// Returns `group:artifact:version:scope` of the selected elements, with `defaultVersion` where there is none.
    private static List<String> artifacts(String pom, String selector, String defaultVersion) throws Exception {
        var document =
                DocumentBuilderFactory.newInstance().newDocumentBuilder().parse(new InputSource(new StringReader(pom)));
        var xpath = XPathFactory.newInstance().newXPath();
        var nodes = (NodeList) xpath.evaluate(selector, document, XPathConstants.NODESET);
        var coordinates = new ArrayList<String>();
        for (int i = 0; i < nodes.getLength(); i++) {
            var node = nodes.item(i);
            var version = xpath.evaluate("version", node);
            coordinates.add(String.join(
                    ":",
                    xpath.evaluate("groupId", node),
                    xpath.evaluate("artifactId", node),
                    version.isEmpty() ? defaultVersion : version,
                    xpath.evaluate("scope", node)));
        }
        return coordinates;
    }
}
