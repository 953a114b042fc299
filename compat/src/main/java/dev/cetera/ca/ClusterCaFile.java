package dev.cetera.ca;

import dev.cetera.text.TextFiles;
import dev.cetera.x509.Pem;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Pattern;

/// Reads and writes the file of a [ClusterCa]. Every later release must read this format. Stateless.
///
/// The file is PEM with explanatory text, as RFC 7468 allows. It begins with [#FIRST_LINE] and ends with [#LAST_LINE],
/// so a partial copy is never mistaken for a file with fewer CAs. Each CA follows a line `CA: PORT STATE`:
///
/// - `active`: its certificate, its key in PKCS#8 and, during a rotation, its cross-certificate.
/// - `retiring`: its certificate.
///
/// Text before the first line and after the last is ignored. Error messages never quote the contents.
public final class ClusterCaFile {
    private static final String FORMAT = "Cetera cluster CA file, format ";
    private static final String FIRST_LINE = FORMAT + "1";
    private static final String LAST_LINE = "End of the cluster CA file";
    private static final String ACTIVE = "active";
    private static final String RETIRING = "retiring";
    private static final Pattern LABEL = Pattern.compile("(?m)^CA: ");
    private static final int MAX_BYTES = 1 << 16;

    private ClusterCaFile() {}

    /// Reads and verifies a file. The CAs may have expired.
    ///
    /// @throws IOException with a message that names the file
    public static ClusterCa read(Path file) throws IOException {
        byte[] bytes;
        try (var in = Files.newInputStream(file)) {
            bytes = in.readNBytes(MAX_BYTES);
        } catch (NoSuchFileException e) {
            throw new IOException("open " + file + ": no such file or directory", e);
        } catch (AccessDeniedException e) {
            throw new IOException("open " + file + ": permission denied", e);
        } catch (IOException e) {
            throw new IOException("read " + file + ": " + e.getMessage(), e);
        }
        try {
            return parse(decode(bytes));
        } catch (GeneralSecurityException e) {
            throw new IOException(file + " is not a usable cluster CA file: " + e.getMessage(), e);
        }
    }

    /// Reads a file whose active CAs can issue certificates now.
    public static ClusterCa readUnexpired(Path file, Instant now) throws IOException {
        var ca = read(file);
        if (now.isAfter(ca.activeExpiry())) {
            throw new IOException(
                    "the CAs of " + file + " expired at " + ca.activeExpiry() + "; run 'ceteractl ca rotate' on it");
        }
        return ca;
    }

    /// Writes a new file.
    ///
    /// @throws FileAlreadyExistsException if the path exists
    public static void create(Path file, ClusterCa ca) throws IOException {
        PrivateFiles.create(file, format(ca));
    }

    public static void replace(Path file, ClusterCa ca) throws IOException {
        PrivateFiles.replace(file, format(ca));
    }

    private static String format(ClusterCa ca) {
        var text = new StringBuilder(FIRST_LINE + "\nKeep it secret: its keys give full access to the cluster.\n");
        for (var port : Port.values()) {
            var active = ca.active(port);
            text.append("\nCA: " + port.label() + " " + ACTIVE + "\n")
                    .append(Certificates.pem(List.of(active.certificate())))
                    .append(Certificates.pem(active.key()))
                    .append(Certificates.pem(active.chain().stream().skip(1).toList()));
            var retiring = ca.retiring.get(port);
            if (retiring != null) {
                text.append("\nCA: " + port.label() + " " + RETIRING + "\n")
                        .append(Certificates.pem(List.of(retiring)));
            }
        }
        return text + "\n" + LAST_LINE + "\n";
    }

    /// Also replaces the no-break spaces that copying adds.
    private static String decode(byte[] bytes) {
        return TextFiles.decodeAsciiFormat(bytes).replace('\u00a0', ' ');
    }

    /// Returns the lines from [#FIRST_LINE] to [#LAST_LINE], without indentation, comments and blank lines.
    private static List<String> contentLines(String text) throws GeneralSecurityException {
        check(!text.isBlank(), "it is empty");
        var lines = text.lines()
                .map(String::strip)
                .filter(line -> !line.isEmpty() && !line.startsWith("#"))
                .toList();
        var headers = lines.stream().filter(line -> line.contains(FORMAT)).toList();
        check(!headers.isEmpty(), "expected the output of 'ceteractl ca init'");
        check(headers.size() == 1, "it contains more than one cluster CA file");
        check(
                !headers.getFirst().contains("Keep it secret"),
                "its line breaks are lost; in YAML, write it as a block after '|'");
        check(headers.getFirst().endsWith(FIRST_LINE), "its format is unknown to this release");
        int first = lines.indexOf(headers.getFirst());
        int last = lines.lastIndexOf(LAST_LINE);
        check(last > first, "its last line is missing, as in a partial copy");
        return lines.subList(first, last);
    }

    private static ClusterCa parse(String text) throws GeneralSecurityException {
        var lines = contentLines(text);
        var sections = new HashMap<String, List<Pem>>();
        for (var section : LABEL.splitAsStream(String.join("\n", lines)).skip(1).toList()) {
            var label = section.lines().findFirst().orElse("");
            var blocks = Pem.blocks(section.getBytes(StandardCharsets.ISO_8859_1));
            check(sections.put(label, blocks) == null, "a CA is listed twice");
        }
        boolean rotating = sections.size() > Port.values().length;
        var active = new EnumMap<Port, Identity>(Port.class);
        var retiring = new EnumMap<Port, X509Certificate>(Port.class);
        for (var port : Port.values()) {
            var blocks = takeSection(sections, port.label() + " " + ACTIVE, rotating ? 3 : 2);
            var root = parseRootCa(port, blocks.getFirst());
            var chain = new ArrayList<>(List.of(root));
            if (rotating) {
                var predecessor = parseRootCa(
                        port,
                        takeSection(sections, port.label() + " " + RETIRING, 1).getFirst());
                var cross = blocks.getLast().certificate();
                cross.verify(predecessor.getPublicKey());
                check(cross.getPublicKey().equals(root.getPublicKey()), "a cross-certificate is for another CA");
                chain.add(cross);
                retiring.put(port, predecessor);
            }
            var ca = new Identity(blocks.get(1).privateKey(), chain);
            check(Certificates.isKeyPair(ca), "the key of the " + port.label() + " CA does not match its certificate");
            active.put(port, ca);
        }
        check(sections.isEmpty(), "a CA has an unknown port or state");
        var ca = new ClusterCa(active, retiring);
        check(
                ClusterCa.id(Port.CLIENT, ca.active(Port.CLIENT).certificate()).equals(ca.activeId()),
                "the peer CA and the client CA are from different files");
        return ca;
    }

    private static List<Pem> takeSection(Map<String, List<Pem>> sections, String label, int count)
            throws GeneralSecurityException {
        var blocks = Objects.requireNonNullElse(sections.remove(label), List.<Pem>of());
        check(blocks.size() == count, "expected " + count + " PEM blocks after \"CA: " + label + "\"");
        return blocks;
    }

    private static X509Certificate parseRootCa(Port port, Pem block) throws GeneralSecurityException {
        var root = block.certificate();
        root.verify(root.getPublicKey());
        check(!ClusterCa.id(port, root).isEmpty(), "another certificate is in the place of a " + port.label() + " CA");
        return root;
    }

    private static void check(boolean condition, String message) throws GeneralSecurityException {
        if (!condition) {
            throw new GeneralSecurityException(message);
        }
    }
}
