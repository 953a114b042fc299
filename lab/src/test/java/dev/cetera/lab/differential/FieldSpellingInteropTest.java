package dev.cetera.lab.differential;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import dev.cetera.api.etcdserverpb.AlarmRequest;
import dev.cetera.api.etcdserverpb.AuthRoleGetRequest;
import dev.cetera.api.etcdserverpb.AuthUserAddRequest;
import dev.cetera.api.etcdserverpb.LeaseTimeToLiveRequest;
import dev.cetera.api.etcdserverpb.MemberAddRequest;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.api.etcdserverpb.TxnRequest;
import dev.cetera.lab.cluster.Cluster;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.tier.Variants;
import dev.cetera.testkit.TestScope;
import java.io.IOException;
import java.net.Socket;
import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;

/// No spelling of a field that etcd's gateway reads is refused as misspelled. A value of the wrong type shows whether
/// a name is read.
@Tag("interop")
final class FieldSpellingInteropTest {
    /// Calls that change nothing if their request is empty.
    private static final Map<String, Message> REQUESTS = Map.of(
            "kv/range", RangeRequest.getDefaultInstance(),
            "kv/put", PutRequest.getDefaultInstance(),
            "kv/txn", TxnRequest.getDefaultInstance(),
            "kv/lease/timetolive", LeaseTimeToLiveRequest.getDefaultInstance(),
            "cluster/member/add", MemberAddRequest.getDefaultInstance(),
            "maintenance/alarm", AlarmRequest.getDefaultInstance(),
            "auth/user/add", AuthUserAddRequest.getDefaultInstance(),
            "auth/role/get", AuthRoleGetRequest.getDefaultInstance());

    @RegisterExtension
    final TestScope scope = new TestScope();

    @ParameterizedTest
    @Variants(
            eachChange = "3.7",
            daily = {"3.3", "3.4", "3.5", "3.6"})
    void everySpellingThatEtcdReadsIsRead(String release) throws Exception {
        var etcd = scope.closing(Member.create(scope.directory(), "m1"));
        var cetera = scope.closing(Member.create(scope.directory(), "m2"));
        etcd.launch(Program.etcd(release), "--heartbeat-interval=10", "--election-timeout=100");
        cetera.start(Program.underTest(), "--initial-cluster-release=" + release);
        etcd.awaitHealthy(Cluster.WAIT_TIMEOUT);

        var readByEtcd = new ArrayList<String>();
        for (var request : REQUESTS.entrySet()) {
            var path = (release.equals("3.3") ? "/v3beta/" : "/v3/") + request.getKey();
            for (var field : request.getValue().getDescriptorForType().getFields()) {
                for (var name : spellings(field)) {
                    if (isRead(etcd, path, name)) {
                        readByEtcd.add(name);
                        assertThat(isRead(cetera, path, name)).as(name).isTrue();
                    }
                }
            }
        }
        assertThat(readByEtcd).contains("range_end", "rangeEnd", "ID").doesNotContain("id", "compares");
    }

    private static List<String> spellings(FieldDescriptor field) {
        return Stream.of(field.getName(), field.getJsonName())
                .flatMap(name -> Stream.of(
                        name,
                        name.toLowerCase(Locale.ROOT),
                        name.toUpperCase(Locale.ROOT),
                        Character.toUpperCase(name.charAt(0)) + name.substring(1),
                        Character.toLowerCase(name.charAt(0)) + name.substring(1),
                        name.replaceAll("([a-z])([A-Z])", "$1_$2").toLowerCase(Locale.ROOT),
                        name.replace("ID", "Id").replace("URL", "Url"),
                        name.endsWith("s") ? name.substring(0, name.length() - 1) : name + "s"))
                .distinct()
                .toList();
    }

    /// Uses a socket, because the JDK's client fails at the trailer of an error.
    private static boolean isRead(Member member, String path, String name) throws IOException {
        var body = "{\"" + name + "\":[[1.5]]}";
        var request = "POST " + path + " HTTP/1.0\r\nContent-Length: " + body.length() + "\r\n\r\n" + body;
        var endpoint = URI.create(member.endpoint());
        try (var socket = new Socket(endpoint.getHost(), endpoint.getPort())) {
            socket.setSoTimeout(20_000);
            socket.getOutputStream().write(request.getBytes(UTF_8));
            var response = new String(socket.getInputStream().readAllBytes(), UTF_8);
            return response.contains("cannot unmarshal") || response.contains("proto:");
        }
    }
}
