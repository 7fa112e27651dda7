{{/* The CPU, memory and caches that follow from other values. Sizes are MiB; docs/operating/performance.md explains them. */}}

{{/* quantity, unit, examples: a quantity of Kubernetes in that unit, rounded up. Any other text is an error. */}}
{{- define "judge-relay.inUnit" }}
{{- $decimal := dict "n" 1e-9 "u" 1e-6 "m" 1e-3 "" 1 "k" 1e3 "M" 1e6 "G" 1e9 "T" 1e12 "P" 1e15 "E" 1e18 }}
{{- $binary := dict "Ki" 0x1p10 "Mi" 0x1p20 "Gi" 0x1p30 "Ti" 0x1p40 "Pi" 0x1p50 "Ei" 0x1p60 }}
{{- $text := toString .quantity | trim }}
{{- $number := regexFind `^\+?(\d+\.?\d*|\.\d+)([eE][+-]?\d+$)?` $text }}
{{- $factor := trimPrefix $number $text | get (merge $decimal $binary) }}
{{- if not (and $number $factor) }}
{{- fail (printf "%q is not a size. In the values of judger and sandbox, write one like %s." $text .examples) }}
{{- end }}
{{- divf (mulf $number $factor) .unit | ceil | int64 }}
{{- end }}

{{- define "judge-relay.mebibytes" }}
{{- include "judge-relay.inUnit" (dict "quantity" . "unit" 1048576 "examples" "512Mi or 2G") }}
{{- end }}

{{- define "judge-relay.millicores" }}
{{- include "judge-relay.inUnit" (dict "quantity" . "unit" 0.001 "examples" "500m or 2 for a cpu") }}
{{- end }}

{{/* resources, cpu: replaces a CPU request of "" in `resources` with `cpu`, or with the limit if that is lower. */}}
{{- define "judge-relay.setCpuRequest" }}
{{- if eq (dig "requests" "cpu" nil .resources | toJson) `""` }}
{{- $limit := dig "limits" "cpu" nil .resources }}
{{- if kindIs "invalid" $limit }}{{ $limit = .cpu }}{{ end }}
{{- $fits := le (include "judge-relay.millicores" .cpu | int64) (include "judge-relay.millicores" $limit | int64) }}
{{- $_ := ternary .cpu $limit $fits | set .resources.requests "cpu" }}
{{- end }}
{{- end }}

{{/* A sandbox's `resources`, its `volume`, and the `testData` that fits there, as JSON. */}}
{{- define "judge-relay.sandboxSizes" }}
{{- $sandbox := .Values.sandbox }}
{{- /* docs/reference/sandbox.md has these numbers. */}}
{{- $files := mul $sandbox.slots 768 }}
{{- $programs := mul $sandbox.slots 2304 }}
{{- $usualCache := add 2048 $files }}
{{- $volume := $sandbox.cacheSize | default (printf "%dMi" $usualCache) }}
{{- $cache := include "judge-relay.mebibytes" $volume | int64 }}
{{- $usable := $cache }}
{{- $resources := deepCopy ($sandbox.resources | default dict) }}
{{- include "judge-relay.setCpuRequest" (dict "resources" $resources "cpu" $sandbox.slots) }}
{{- with dig "limits" "memory" "" $resources }}
{{- /* The volume is memory, so the limit bounds it too. */}}
{{- $usable = sub (include "judge-relay.mebibytes" .) (add 256 $files $programs) | min $cache }}
{{- else }}
{{- $request := dict "memory" (sub $cache $usualCache | max 0 | add 2560 $programs | printf "%dMi") }}
{{- $limit := dict "memory" (add 256 $cache $files $programs | printf "%dMi") }}
{{- $resources = merge $resources (dict "requests" $request "limits" $limit) }}
{{- end }}
{{- /* The usual cache holds 1,024 MiB. Compiled programs take a ninth of any further room. */}}
{{- $besideLargestCases := div (sub $usable $usualCache | mul 8) 9 | add 1024 }}
{{- $besideSmallCases := div $cache 3 | min 1024 }}
{{- dict "resources" $resources "volume" $volume "testData" (max $besideLargestCases $besideSmallCases) | toJson }}
{{- end }}

{{/* A judger's `resources`, the `slots` that it may get, and the `memory` and `millicores` that those need, as JSON. */}}
{{- define "judge-relay.judgerSizes" }}
{{- $sandbox := .Values.sandbox }}
{{- $scaling := $sandbox.autoscaling | default dict }}
{{- $slots := ternary $scaling.maxReplicas $sandbox.replicas (eq $scaling.enabled true) | mul $sandbox.slots }}
{{- $perSlot := 10 }}
{{- /* In steps, because a change replaces the judgers. */}}
{{- $counted := div $slots 100 | mul 100 }}
{{- $resources := deepCopy (.Values.judger.resources | default dict) }}
{{- $givenRequest := dig "requests" "memory" nil $resources }}
{{- $givenLimit := dig "limits" "memory" nil $resources }}
{{- $request := add 256 $counted }}
{{- $limit := mul $counted $perSlot | add 2048 }}
{{- /* Kubernetes refuses a request above the limit, which was rounded up here. */}}
{{- with $givenLimit }}{{ $request = sub (include "judge-relay.mebibytes" .) 1 | min $request }}{{ end }}
{{- with $givenRequest }}{{ $limit = include "judge-relay.mebibytes" . | max $limit }}{{ end }}
{{- if eq (toJson $givenRequest) `""` }}{{ $_ := set $resources.requests "memory" (printf "%dMi" $request) }}{{ end }}
{{- if eq (toJson $givenLimit) `""` }}{{ $_ := set $resources.limits "memory" (printf "%dMi" $limit) }}{{ end }}
{{- /* A judger has one busy thread, so more than a core would stay idle. */}}
{{- $core := 1000 }}
{{- include "judge-relay.setCpuRequest" (dict "resources" $resources "cpu" (add 100 $counted | min $core | printf "%dm")) }}
{{- dict "resources" $resources "slots" $slots "memory" (mul $slots $perSlot | add 512) "millicores" (min $counted $core) | toJson }}
{{- end }}

{{/* The judger's variables for the caches that judger.env does not set, as YAML. */}}
{{- define "judge-relay.caches" }}
{{- with .Values.judger.workSize }}
JUDGER_CACHE_BYTES: "{{ div (include "judge-relay.mebibytes" .) 2 | mul 1048576 }}"
{{- end }}
JUDGER_SANDBOX_CACHE_BYTES: "{{ (include "judge-relay.sandboxSizes" . | fromJson).testData | mul 1048576 }}"
{{- end }}

{{/* part, resources, millicores, need: one line if the part's CPU limit, or else its request, is below `millicores`. */}}
{{- define "judge-relay.cpuWarning" }}
{{- $remedies := dict "limits" "Raise or remove it." "requests" `Raise it, or set it to "" to have it calculated from the number of slots.` }}
{{- $warning := "" }}
{{- range $kind := list "requests" "limits" }}
{{- $cpu := dig $kind "cpu" nil $.resources }}
{{- if not (kindIs "invalid" $cpu) }}
{{- if lt (include "judge-relay.millicores" $cpu | int64) (int64 $.millicores) }}
{{- $warning = printf "%s.resources.%s.cpu is %v, but %s. %s" $.part $kind $cpu $.need (get $remedies $kind) }}
{{- end }}
{{- end }}
{{- end }}
{{- with $warning }}
WARNING: {{ . }}
{{- end }}
{{- end }}

{{/* One line for each size that was set and does not fit. */}}
{{- define "judge-relay.sizeWarnings" }}
{{- $judger := .Values.judger }}
{{- $work := include "judge-relay.mebibytes" ($judger.workSize | default 0) | int64 }}
{{- $downloads := include "judge-relay.mebibytes" ($judger.env.JUDGER_CACHE_BYTES | int64) | int64 }}
{{- /* 1,024 MiB are the files of one zip. */}}
{{- $room := sub $work 1024 | max (div $work 2) }}
{{- if and $judger.workSize (gt $downloads $room) }}
WARNING: judger.env.JUDGER_CACHE_BYTES is {{ $downloads }} MiB, but judger.workSize has room for only {{ $room }} MiB alongside running jobs. Kubernetes evicts a judger if its volume overflows. Remove the variable or raise judger.workSize.
{{- end }}
{{- $testData := include "judge-relay.mebibytes" ($judger.env.JUDGER_SANDBOX_CACHE_BYTES | int64) | int64 }}
{{- $sandboxSizes := include "judge-relay.sandboxSizes" . | fromJson }}
{{- $fitting := $sandboxSizes.testData | int64 }}
{{- if gt $testData $fitting }}
WARNING: judger.env.JUDGER_SANDBOX_CACHE_BYTES is {{ $testData }} MiB, but a sandbox has room for only {{ $fitting }} MiB alongside running jobs. Remove the variable, or raise sandbox.cacheSize along with any memory limit that you've set for the sandboxes.
{{- end }}
{{- $sizes := include "judge-relay.judgerSizes" . | fromJson }}
{{- with dig "limits" "memory" "" $sizes.resources }}
{{- if lt (include "judge-relay.mebibytes" . | int64) (int64 $sizes.memory) }}
WARNING: judger.resources.limits.memory is {{ . }}, but {{ int64 $sizes.slots }} slots can need {{ int64 $sizes.memory }} MiB. Raise the limit, or set it to "" to have it calculated from the number of slots.
{{- end }}
{{- end }}
{{- include "judge-relay.cpuWarning" (dict
  "part" "judger" "resources" $sizes.resources "millicores" $sizes.millicores
  "need" (printf "%d slots can need %dm" (int64 $sizes.slots) (int64 $sizes.millicores))
) }}
{{- include "judge-relay.cpuWarning" (dict
  "part" "sandbox" "resources" $sandboxSizes.resources "millicores" (mul .Values.sandbox.slots 1000)
  "need" (printf "sandbox.slots is %v, and programs run slower without a core for each slot" .Values.sandbox.slots)
) }}
{{- end }}
