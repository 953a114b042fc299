/// A long campaign under a real Kubernetes control plane. Start at [KubernetesCampaign].
///
/// Deployments, Jobs, events and ConfigMaps change constantly. The lab writes what kubelets would, so no container
/// runs.
///
/// The members start as etcd 3.7, and migrate to Cetera with autopilot while the revision passes 2^32. Then these
/// faults follow in turn: a kill, a hung disk, a cut link, a lost disk, a defragmentation and a CA rotation. The
/// first four last 20 s. The checks are:
///
/// - No controller loses its leadership, the hashes agree, and no acknowledged update is lost.
/// - At the end, the backup has no gap, and etcd serves the same keys from a restored directory.
/// - The resources of the member that is never restarted level off ([ResourceTrend]).
@NullMarked
package dev.cetera.lab.kubernetes;

import org.jspecify.annotations.NullMarked;
