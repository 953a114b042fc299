{{- /*
A member does not start with an invalid file, and running members would hide that until their next start. The schema
checks each value; these are the rules of the member that involve several.
*/ -}}
{{- $seen := dict -}}
{{- range $index, $entry := .Values.limits -}}
{{- $scope := pick $entry "prefix" "user" "address" -}}
{{- $maxima := omit $entry "prefix" "user" "address" -}}
{{- if not (and $scope $maxima) -}}
{{- fail (printf "limits[%d] needs one of prefix, user and address, and one of max-bytes, max-keys, writes-per-second and read-bytes-per-second" $index) -}}
{{- end -}}
{{- range $kind, $_ := $maxima -}}
{{- if and (hasPrefix "max-" $kind) (omit $scope "prefix") -}}
{{- fail (printf "limits[%d]: %s applies only to a prefix, because keys have no owner" $index $kind) -}}
{{- end -}}
{{- $key := list $kind (get $scope "prefix") (get $scope "user") (get $scope "address" | lower) | toJson -}}
{{- if hasKey $seen $key -}}
{{- fail (printf "limits[%d]: an earlier entry already sets this %s" $index $kind) -}}
{{- end -}}
{{- $_ := set $seen $key true -}}
{{- end -}}
{{- end -}}
{{- if gt (len $seen) 256 -}}
{{- fail "limits has more than 256 maxima" -}}
{{- end -}}
# Mounted as a directory, which the kubelet updates. It exists without limits too, so the first one restarts no pod.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "cetera.name" . }}-limits
  labels: {{- include "cetera.labels" . | nindent 4 }}
data:
  limits.yaml: |
    {{- dict "limits" (.Values.limits | default list) | toYaml | nindent 4 }}
