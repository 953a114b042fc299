package dev.cetera.ctl.command.service;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import dev.cetera.ctl.session.CommandException;
import dev.cetera.ctl.systemd.DeclaredLaunch;
import dev.cetera.ctl.systemd.DropIn;
import dev.cetera.disk.IoErrors;
import dev.cetera.version.Feature;
import dev.cetera.x509.Pem;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.CertificateFactory;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// Refuses a hand-back after which etcd would admit callers that the unit's settings exclude. etcd ignores a variable
/// or a key of its configuration file that it does not know, and exits on such a flag. Which ones it knows depends on
/// its patch release, so the program is asked. Confined to the command's thread.
final class RestrictionCheck {
    /// The flags that restrict access, and that some etcd lacks in some form.
    private static final List<String> RESTRICTIONS = List.of(
            "cluster-ca",
            "ca-file",
            "peer-ca-file",
            "client-cert-allowed-cn",
            "client-cert-allowed-hostname",
            "peer-cert-allowed-cn",
            "peer-cert-allowed-hostname",
            "client-crl-file",
            "peer-crl-file",
            "host-whitelist",
            "tls-min-version",
            "cipher-suites",
            "enable-grpc-gateway");

    private static final String TRUE = "(?i)1|t|true|y|yes|on";

    /// A setting as the operator has written it: a flag, a variable or a key.
    private record Spelling(String name, String value) {}

    private final EtcdProgram etcd;
    private final MemberSettings settings;
    private final @Nullable Map<String, String> file;

    /// @throws IOException if the configuration file cannot be read
    RestrictionCheck(EtcdProgram etcd, MemberSettings settings) throws IOException {
        this.etcd = etcd;
        this.settings = settings;
        var text = settings.configFile();
        this.file = text.isPresent() ? ConfigKeys.read(text.get()) : null;
    }

    /// Examines the process, which has what a script adds, and the unit's files, which etcd would start with.
    /// Settings that cannot be read are only reported, because the way back must stay open for a failed member.
    static void run(Move move, EtcdProgram etcd) throws CommandException, IOException, InterruptedException {
        var checks = new ArrayList<RestrictionCheck>();
        var process = move.process();
        try {
            if (process != null) {
                var launch = process.launch();
                checks.add(new RestrictionCheck(
                        etcd, new MemberSettings(launch.arguments(), launch.variables(), process::resolve)));
            } else {
                move.progress().line("The member is down, so access restrictions that a script adds are not checked.");
            }
            var unit = DeclaredLaunch.of(move.state());
            checks.add(new RestrictionCheck(
                    etcd,
                    new MemberSettings(
                            unit.arguments(),
                            unit.variables(),
                            process != null ? process::resolve : unit.directory()::resolve)));
        } catch (IOException e) {
            move.progress().line("Not verified: that etcd keeps all access restrictions: " + IoErrors.describe(e));
        }
        var objections = new LinkedHashSet<String>();
        for (var check : checks) {
            objections.addAll(check.objections());
        }
        if (move.dropIn().exists()) {
            objections.addAll(ofDropIn(move.dropIn().directory().read(DropIn.NAME)));
        }
        if (!objections.isEmpty()) {
            throw Move.refusal("etcd " + etcd.release() + " would not restrict access as Cetera does, and nothing was"
                    + " changed. " + String.join(" ", objections) + " Then "
                    + (process != null ? "restart the unit, and " : "") + "repeat the command");
        }
    }

    /// Returns an objection for each restriction that would be removed with the drop-in.
    static List<String> ofDropIn(String text) {
        var lines = text.replaceAll("(?m)^\\s*[#;].*", "");
        return RESTRICTIONS.stream()
                .flatMap(flag -> Pattern.compile("\\b" + MemberSettings.variable(flag) + "(?==)|(?<![\\w-])--?" + flag)
                        .matcher(lines)
                        .results())
                .map(name -> name.group() + " would be deleted with " + DropIn.NAME
                        + ": move it to another drop-in, or remove it to lift the restriction.")
                .toList();
    }

    /// Returns one or two sentences, with the remedy, for each restriction that etcd would not enforce.
    List<String> objections() throws IOException, InterruptedException {
        var objections = new ArrayList<String>();
        for (var flag : RESTRICTIONS) {
            if (settings.hasFlag(flag) && !etcd.knowsFlag(flag)) {
                objections.add("It does not start with --" + flag + ": " + remedy(flag));
                continue;
            }
            var ignored = new ArrayList<Spelling>();
            var enforced = new ArrayList<String>();
            for (var spelling : spellings(flag)) {
                if (!restricts(flag, spelling.value())) {
                    continue;
                }
                if (file != null ? etcd.knowsKey(spelling.name()) : etcd.knowsFlag(flag)) {
                    enforced.add(spelling.value());
                } else {
                    ignored.add(spelling);
                }
            }
            for (var spelling : ignored) {
                if (!enforced.contains(spelling.value())) {
                    objections.add("It ignores " + spelling.name() + ": " + remedy(flag));
                }
            }
        }
        for (var flag : List.of("client-crl-file", "peer-crl-file")) {
            for (var spelling : spellings(flag)) {
                whyReadInPart(spelling).ifPresent(objections::add);
            }
        }
        if (!Feature.TRUSTED_CA_REQUIRES_CERTS.in(etcd.release())) {
            whyBypassed("", "client-crl-file").ifPresent(objections::add);
            whyBypassed("peer-", "peer-crl-file").ifPresent(objections::add);
            whyBypassed("peer-", "peer-cert-allowed-cn").ifPresent(objections::add);
        }
        return objections;
    }

    /// etcd reads one list of a CRL file. A file that Cetera cannot read either changes nothing.
    private Optional<String> whyReadInPart(Spelling crlFile) {
        try {
            var bytes = Files.readAllBytes(settings.resolver().apply(Path.of(crlFile.value())));
            long blocks = Pem.blocks(bytes).size();
            var in = new ByteArrayInputStream(bytes);
            if (blocks == 0) {
                var _ = CertificateFactory.getInstance("X.509").generateCRL(in);
            }
            if (blocks == 0 ? !new String(in.readAllBytes(), ISO_8859_1).isBlank() : blocks > 1) {
                return Optional.of("It reads at most the first list of " + crlFile.name()
                        + ": give it a file with one list, which lifts the revocations of the others.");
            }
            return blocks == 0 || Feature.READS_CRL_IN_PEM.in(etcd.release())
                    ? Optional.empty()
                    : Optional.of("It rejects every certificate unless " + crlFile.name()
                            + " is in DER: convert it with 'openssl crl -outform DER'.");
        } catch (IOException | GeneralSecurityException _) {
            return Optional.empty();
        }
    }

    /// Cetera requires a certificate wherever a list applies. etcd 3.3 and earlier do so only on request.
    private Optional<String> whyBypassed(String side, String list) {
        var demand = side + "client-cert-auth";
        boolean isBypassed = has(side + "cert-file")
                && !has(side + "ca-file")
                && spellings(demand).stream().noneMatch(set -> set.value().matches(TRUE));
        return spellings(list).stream()
                .filter(_ -> isBypassed)
                .findFirst()
                .map(spelling -> "It lets callers without a certificate bypass " + spelling.name() + ": set "
                        + nameOf(demand) + ", or remove that list to admit them.");
    }

    /// Returns the settings of a flag that are not empty. A configuration file replaces flags and variables.
    private List<Spelling> spellings(String flag) {
        var spellings = new ArrayList<Spelling>();
        if (file != null) {
            for (var key : ConfigKeys.of(flag)) {
                spellings.add(new Spelling(key, file.getOrDefault(key, "")));
            }
        } else {
            var name = settings.hasFlag(flag) ? "--" + flag : MemberSettings.variable(flag);
            var value = flag.endsWith("client-cert-auth") ? settings.booleanValue(flag) : settings.value(flag);
            spellings.add(new Spelling(name, value.orElse("")));
        }
        spellings.removeIf(spelling -> spelling.value().isEmpty());
        return spellings;
    }

    private boolean has(String flag) {
        return !spellings(flag).isEmpty();
    }

    private boolean restricts(String flag, String value) {
        return switch (flag) {
            // Many files have the old name beside the new one, and clients have variables of that name.
            case "ca-file", "peer-ca-file" ->
                has(flag.replace("ca-file", "cert-file")) && !has(flag.replace("ca-file", "trusted-ca-file"));
            case "host-whitelist" -> !List.of(value.split(",", -1)).contains("*");
            case "tls-min-version" -> !value.equals("TLS1.2");
            case "enable-grpc-gateway" -> !value.matches(TRUE);
            default -> true;
        };
    }

    private String remedy(String flag) throws IOException, InterruptedException {
        var key = ConfigKeys.of(flag).getFirst();
        String substitute;
        if (flag.equals("cluster-ca")) {
            substitute = "give the member certificate files instead";
        } else if (flag.endsWith("ca-file")) {
            substitute = "set " + nameOf(flag.replace("ca-file", "trusted-ca-file")) + " instead";
        } else if (etcd.knowsKey(key)) {
            substitute = "set " + key + " instead, in a configuration file that has all settings";
        } else if (etcd.knowsFlag(flag)) {
            substitute = "set --" + flag + " instead, with flags or variables in place of the configuration file";
        } else {
            return "this etcd has no such restriction, so remove it if you can do without.";
        }
        return substitute + ", or remove it to lift the restriction.";
    }

    private String nameOf(String flag) {
        return file != null ? ConfigKeys.of(flag).getFirst() : "--" + flag;
    }
}
