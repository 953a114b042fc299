/// A long campaign under a real Kubernetes control plane. Start at [KubernetesCampaign].
@NullMarked
package dev.cetera.lab.kubernetes;

import org.jspecify.annotations.NullMarked;
