package dev.cetera.ctl.command.service;

import dev.cetera.api.ceterapb.ClusterStatusResponse;
import dev.cetera.api.etcdserverpb.Member;
import dev.cetera.ctl.health.ClusterHealth;
import dev.cetera.ctl.health.Endpoint;
import dev.cetera.ctl.health.Endpoint.State;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;

/// Builds what a check finds in a cluster whose voters have the IDs from 1 on.
final class Clusters {
    private static final long CLUSTER = 7;

    private Clusters() {}

    static String url(long id) {
        return "url" + id;
    }

    static ClusterHealth health(List<State> voters) {
        var members = LongStream.rangeClosed(1, voters.size())
                .mapToObj(id ->
                        Member.newBuilder().setID(id).addClientURLs(url(id)).build())
                .toList();
        var endpoints = new ArrayList<Endpoint>();
        for (int id = 1; id <= voters.size(); id++) {
            var state = voters.get(id - 1);
            var failure = state == State.SERVING ? "" : url(id) + ": " + state;
            endpoints.add(
                    state == State.SILENT || state == State.REJECTED
                            ? new Endpoint(url(id), state, failure, 0, 0, 0, null, List.of())
                            : new Endpoint(url(id), state, failure, id, CLUSTER, 5, null, members));
        }
        boolean isListed = endpoints.stream().anyMatch(endpoint -> endpoint.memberId() != 0);
        return new ClusterHealth(
                CLUSTER, isListed ? members : List.of(), endpoints, ClusterStatusResponse.getDefaultInstance(), null);
    }
}
