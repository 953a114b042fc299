package dev.cetera.discovery;

import dev.cetera.client.Client;
import dev.cetera.client.ClientConfig;
import dev.cetera.client.CompactedException;
import dev.cetera.client.EtcdException;
import dev.cetera.client.GetOption;
import dev.cetera.client.KeyRange;
import dev.cetera.client.Tls;
import dev.cetera.client.WatchOption;
import dev.cetera.config.MemberSetting;
import dev.cetera.config.Setting;
import dev.cetera.config.Settings;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// The service behind `--discovery-endpoints`: the keys below `/_etcd/registry/TOKEN` of any v3 cluster. Confined to
/// one thread.
final class V3Registry implements Registry {
    private final ClientConfig config;
    private final String prefix;
    private final String membersPrefix;
    /// Connected on first use, because authentication needs the service and may have to be retried.
    private @Nullable Client client;

    V3Registry(Settings settings) throws IOException {
        prefix = ("/_etcd/registry/" + settings.get(MemberSetting.DISCOVERY_TOKEN) + "/").replaceAll("/+", "/");
        membersPrefix = prefix + "members/";
        try {
            config = clientConfig(settings);
        } catch (IllegalArgumentException invalid) {
            throw new IOException(invalid.getMessage(), invalid);
        }
    }

    private static ClientConfig clientConfig(Settings settings) throws IOException {
        var builder = Client.builder()
                .endpoints(settings.get(MemberSetting.DISCOVERY_ENDPOINTS))
                .dialTimeout(duration(settings, MemberSetting.DISCOVERY_DIAL_TIMEOUT))
                .timeout(duration(settings, MemberSetting.DISCOVERY_REQUEST_TIMEOUT))
                .keepAlive(
                        duration(settings, MemberSetting.DISCOVERY_KEEPALIVE_TIME),
                        duration(settings, MemberSetting.DISCOVERY_KEEPALIVE_TIMEOUT))
                .maxReceiveBytes(MAX_RESPONSE_BYTES);
        var user = settings.get(MemberSetting.DISCOVERY_USER);
        if (!user.isEmpty()) {
            builder.login(user, settings.get(MemberSetting.DISCOVERY_PASSWORD));
        }
        tls(settings).ifPresent(builder::tls);
        return builder.config();
    }

    private static Duration duration(Settings settings, Setting<Duration> flag) {
        return Duration.ofNanos(settings.positiveNanos(flag));
    }

    private static Optional<Tls> tls(Settings settings) throws IOException {
        var certificate = settings.get(MemberSetting.DISCOVERY_CERT);
        var key = settings.get(MemberSetting.DISCOVERY_KEY);
        var authorities = settings.get(MemberSetting.DISCOVERY_CACERT);
        if (certificate.isEmpty() != key.isEmpty()) {
            throw new IOException("--discovery-cert and --discovery-key must be set together");
        }
        var tls = Tls.system();
        tls = certificate.isEmpty() ? tls : tls.withCertificate(Path.of(certificate), Path.of(key));
        tls = authorities.isEmpty() ? tls : tls.withAuthorities(Path.of(authorities));
        tls = settings.get(MemberSetting.DISCOVERY_INSECURE_SKIP_TLS_VERIFY) ? tls.withoutVerification() : tls;
        return tls.equals(Tls.system()) && settings.get(MemberSetting.DISCOVERY_INSECURE_TRANSPORT)
                ? Optional.empty()
                : Optional.of(tls.exceptForHttp());
    }

    @Override
    public String address() {
        return String.join(",", config.endpoints());
    }

    @Override
    public boolean allowsRepeatedRegistration() {
        return true;
    }

    @Override
    public String size() throws IOException, InterruptedException {
        return call(service -> service.kv().get(prefix + "_config/size"))
                .first()
                .orElseThrow(() -> new IOException("discovery: size key not found"))
                .value()
                .string();
    }

    @Override
    public Listing list() throws IOException, InterruptedException {
        var byCreation =
                GetOption.DEFAULTS.withSort(GetOption.SortTarget.CREATE_REVISION, GetOption.SortOrder.ASCENDING);
        var response = call(service -> service.kv().get(KeyRange.prefix(membersPrefix), byCreation));
        var registrations = response.kvs().stream()
                .map(kv -> new Registration(
                        kv.key().string().substring(membersPrefix.length()),
                        kv.value().string().strip()))
                .filter(registration -> registration.urls().contains("="))
                .toList();
        return new Listing(registrations, response.header().revision());
    }

    @Override
    public void register(Registration registration) throws IOException, InterruptedException {
        var _ = call(service -> service.kv().put(membersPrefix + registration.id(), registration.urls()));
    }

    @Override
    public void awaitChange(long revision) throws IOException, InterruptedException {
        var option = WatchOption.DEFAULTS.withStartRevision(revision + 1);
        var _ = call(service -> {
            try (var watch = service.watch().begin(KeyRange.prefix(membersPrefix), option)) {
                return watch.poll(WATCH_TIMEOUT).isPresent();
            } catch (CompactedException _) {
                return true;
            }
        });
    }

    private <T> T call(Function<Client, T> request) throws IOException, InterruptedException {
        try {
            if (client == null) {
                client = Client.connect(config);
            }
            return request.apply(client);
        } catch (EtcdException failed) {
            if (Thread.interrupted()) {
                throw new InterruptedException();
            }
            var cause = failed.getCause();
            var reason = failed.text() + (cause == null ? "" : ": " + cause.getMessage());
            throw failed.mayPass() ? new UnavailableException(reason) : new IOException(reason, failed);
        } catch (IllegalArgumentException | UncheckedIOException invalid) {
            throw new IOException(invalid.getMessage(), invalid);
        }
    }

    @Override
    public void close() {
        if (client != null) {
            client.close();
        }
    }
}
