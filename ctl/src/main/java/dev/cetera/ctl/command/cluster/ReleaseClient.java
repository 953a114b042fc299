package dev.cetera.ctl.command.cluster;

import dev.cetera.api.Refusal;
import dev.cetera.api.ceterapb.ChangeReleaseRequest;
import dev.cetera.api.ceterapb.ChangeReleaseResponse;
import dev.cetera.api.ceterapb.ReleaseGrpc;
import dev.cetera.api.etcdserverpb.ClusterGrpc;
import dev.cetera.api.etcdserverpb.MemberListRequest;
import dev.cetera.ctl.rpc.Rpc;
import dev.cetera.ctl.rpc.RpcException;
import dev.cetera.ctl.rpc.Target;
import dev.cetera.ctl.session.CommandException;
import dev.cetera.ctl.session.ExitCode;
import dev.cetera.ctl.session.Session;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/// Sends release change requests to any member that serves them. The configured endpoints may be etcd members or may
/// fail during the change, so the client URLs of all members are tried too. Confined to the session's thread.
final class ReleaseClient {
    private static final Set<String> PERMANENT_ERRORS =
            Set.of(Refusal.PERMISSION_DENIED.text(), Refusal.USER_EMPTY.text(), Refusal.UNKNOWN_RELEASE.text());

    /// Signals that no member responded to this attempt.
    static final class UnavailableException extends Exception {
        private static final long serialVersionUID = 1;

        UnavailableException(String message) {
            super(message);
        }
    }

    private final Session session;
    private final Target target;
    private final Map<String, Rpc> connections = new HashMap<>();

    /// The endpoints to try, starting with the one that responded most recently.
    private final List<String> endpoints;

    ReleaseClient(Session session) throws CommandException, IOException {
        var urls = new LinkedHashSet<>(session.target().endpoints());
        session.callIdempotent(ClusterGrpc.getMemberListMethod(), MemberListRequest.getDefaultInstance())
                .getMembersList()
                .forEach(member -> urls.addAll(member.getClientURLsList()));
        this.endpoints = new ArrayList<>(urls);
        this.session = session;
        this.target = session.target();
    }

    /// Sends the request to each endpoint until one responds.
    ///
    /// @throws CommandException if the error is not retryable
    ChangeReleaseResponse change(ChangeReleaseRequest request) throws CommandException, UnavailableException {
        String failure = null;
        for (var endpoint : List.copyOf(endpoints)) {
            try {
                var response = connection(endpoint)
                        .callAt(endpoint, ReleaseGrpc.getChangeMethod(), request, session.timeout());
                endpoints.remove(endpoint);
                endpoints.addFirst(endpoint);
                return response;
            } catch (RpcException | CommandException e) {
                var message = String.valueOf(e.getMessage());
                if (PERMANENT_ERRORS.contains(message)) {
                    throw new CommandException(ExitCode.ERROR, message);
                }
                if (failure == null && !message.contains("code = Unimplemented")) {
                    failure = endpoint + ": " + message;
                }
            }
        }
        if (failure == null) {
            throw new CommandException(
                    ExitCode.ERROR,
                    "no member can change the release; replace at least one by Cetera, or follow etcd's own procedure");
        }
        throw new UnavailableException(failure);
    }

    /// Connects on first use: a member may advertise a URL that is invalid, or unreachable from here.
    private Rpc connection(String endpoint) throws CommandException {
        var rpc = connections.get(endpoint);
        if (rpc == null) {
            rpc = session.connect(target.withEndpoints(List.of(endpoint)));
            connections.put(endpoint, rpc);
        }
        return rpc;
    }
}
