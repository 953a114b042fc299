{{/* These templates read the live objects. Without an API server, as in `helm template`, they find none. */}}

{{/*
The number of members before this upgrade, or 0. It comes from the annotation, because `kubectl scale` changes the
number of pods but not the membership.
*/}}
{{- define "cetera.liveCount" -}}
{{- $live := lookup "apps/v1" "StatefulSet" .Release.Namespace (include "cetera.name" .) -}}
{{- dig "metadata" "annotations" "cetera.dev/members" "" $live | splitList "," | compact | len -}}
{{- end -}}

{{/* "true" if a member's pod is ready, which implies a quorum. Takes the root context and the ordinal. */}}
{{- define "cetera.isReady" -}}
{{- $root := index . 0 -}}
{{- $pod := lookup "v1" "Pod" $root.Release.Namespace (printf "%s-%d" (include "cetera.name" $root) (index . 1)) -}}
{{- if not (dig "metadata" "deletionTimestamp" "" $pod) -}}
{{- range dig "status" "conditions" (list) $pod -}}
{{- if and (eq .type "Ready") (eq .status "True") }}true{{ end -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{- define "cetera.checkUpgrade" -}}
{{- $live := lookup "apps/v1" "StatefulSet" .Release.Namespace (include "cetera.name" .) -}}
{{- range dig "spec" "volumeClaimTemplates" (list) $live -}}
{{- if eq .metadata.name "data" }}{{ include "cetera.checkClaim" (list $ .spec) }}{{ end -}}
{{- end -}}
{{- $annotations := dig "metadata" "annotations" (dict) $live -}}
{{- with get $annotations "cetera.dev/members" -}}
{{- include "cetera.checkPeerUrls" (list $ .) -}}
{{- $template := get $annotations "cetera.dev/pod-template" -}}
{{- if ne $template (include "cetera.memberPod" $ | sha256sum) -}}
{{- include "cetera.checkRestart" $ -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{/*
Refuses a change of the claim template, the only immutable part of the StatefulSet that values determine. The API server
would reject it only after the hooks have removed members. Takes the root context and the live claim's spec.
*/}}
{{- define "cetera.checkClaim" -}}
{{- $wanted := (index . 0).Values.persistence -}}
{{- $size := (index . 1).resources.requests.storage -}}
{{- $class := (index . 1).storageClassName | default "" -}}
{{- $remedy := "Keep that value, or see 'Change the volumes' in docs/install.md" -}}
{{- if ne (include "cetera.bytes" $size) (include "cetera.bytes" $wanted.size) -}}
{{- fail (printf "persistence.size is %v, but the StatefulSet has %v, which Kubernetes cannot change. %s" $wanted.size $size $remedy) -}}
{{- end -}}
{{- $wantedClass := $wanted.storageClassName | default "" | toString -}}
{{- if ne $class $wantedClass -}}
{{- fail (printf "persistence.storageClassName is %q, but the StatefulSet has %q, which Kubernetes cannot change. %s" $wantedClass $class $remedy) -}}
{{- end -}}
{{- end -}}

{{/* A quantity in bytes. The API server rewrites quantities, such as 1.5Gi to 1536Mi. */}}
{{- define "cetera.bytes" -}}
{{- $units := dict "" 1 "m" 1e-3 "k" 1e3 "M" 1e6 "G" 1e9 "T" 1e12 "P" 1e15 "E" 1e18 "Ki" 0x1p10 "Mi" 0x1p20 "Gi" 0x1p30 "Ti" 0x1p40 "Pi" 0x1p50 "Ei" 0x1p60 -}}
{{- $unit := regexFind "[A-Za-z]*$" (toString .) -}}
{{- mulf (toString . | trimSuffix $unit) (get $units $unit) | printf "%.0f" -}}
{{- end -}}

{{/*
Refuses an upgrade that changes the peer URLs of existing members, unless it is confirmed: the cluster could lose its
quorum. The confirmation is a digest of the new URLs, so one that --reuse-values keeps does not allow the next change.
Takes the root context and the live members.
*/}}
{{- define "cetera.checkPeerUrls" -}}
{{- $root := index . 0 -}}
{{- $wanted := include "cetera.initialCluster" $root -}}
{{- $changed := ne (index . 1 | splitList "," | first) ($wanted | splitList "," | first) -}}
{{- $confirmation := printf "members-%s" (sha256sum $wanted | trunc 8) -}}
{{- if and $changed (or (eq $root.Values.initialClusterState "new") (ne ($root.Values.confirmMembers | default "") $confirmation)) -}}
{{- fail (printf "clusterDomain, tls.clusterCa and tls.peer determine the peer URLs, which would become %s. Change them with 'etcdctl member update' first, then set initialClusterState=existing,confirmMembers=%s" $wanted $confirmation) -}}
{{- end -}}
{{- end -}}

{{/*
Refuses a rolling restart that would stop a member while another is down, unless it is confirmed for this revision.
With parallel pod management, Kubernetes replaces pods from the highest ordinal down, and does not look at lower ones.
*/}}
{{- define "cetera.checkRestart" -}}
{{- $confirmation := printf "revision-%d" .Release.Revision -}}
{{- $down := "" -}}
{{- range until (min (include "cetera.liveCount" .) .Values.replicaCount | int) -}}
{{- $pod := printf "%s-%d" (include "cetera.name" $) . -}}
{{- if not (include "cetera.isReady" (list $ .)) -}}
{{- $down = $pod -}}
{{- else if and $down (ne ($.Values.confirmRestart | default "") $confirmation) -}}
{{- fail (printf "%s is not ready, and this upgrade would restart %s meanwhile. Wait until it is ready, or accept the loss of two members with confirmRestart=%s" $down $pod $confirmation) -}}
{{- end -}}
{{- end -}}
{{- end -}}
