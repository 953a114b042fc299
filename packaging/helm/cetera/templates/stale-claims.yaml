{{- /*
Deletes the volume claims of members that have left, because a pod with such a volume exits instead of joining.
Helm deletes an object that has a hook's name before it creates the hook, and the hook afterwards. The StatefulSet's
own retention policy is not used: it would delete all data at `kubectl scale --replicas=0`.

A scale-down deletes the claims at its end. A scale-up first deletes those that are left over, as after a rollback,
but only if the first member is ready, which shows that the cluster has a quorum without them.
*/ -}}
{{- $name := include "cetera.name" . -}}
{{- $old := include "cetera.liveCount" . | int -}}
{{- $new := int .Values.replicaCount -}}
{{- if $old -}}
{{- range untilStep (min $old $new | int) (max $old $new | int) 1 -}}
{{- $pod := printf "%s-%d" $name . -}}
{{- $unused := and (include "cetera.isReady" (list $ 0)) (not (lookup "v1" "Pod" $.Release.Namespace $pod)) -}}
{{- if and (lookup "v1" "PersistentVolumeClaim" $.Release.Namespace (printf "data-%s" $pod)) (or (lt $new $old) $unused) }}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: data-{{ $pod }}
  annotations:
    helm.sh/hook: {{ ternary "post-upgrade" "pre-upgrade" (lt $new $old) }}
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded,hook-failed
spec:
  accessModes: [ReadWriteOnce]
  # No such class exists, so no volume is provisioned.
  storageClassName: cetera-placeholder
  resources:
    requests:
      storage: 1Mi
{{- end -}}
{{- end -}}
{{- end }}
