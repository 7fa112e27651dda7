# Functions that build and submit requests in the long form. Source this file in bash, with RELAY and TOKEN set.

# program LANGUAGE [OPTIONS] <SOURCE
program() {
  jq -Rs --arg language "$1" --argjson options "${2:-null}" '{
    source: {type: "direct", content: .},
    environment: {language: $language, system: "Linux", arch: "x64", options: ($options // {})},
    limit: {runtime: {cpuTime: 2000, memory: 134217728, output: 67108864},
            compiler: {cpuTime: 20000, memory: 536870912, output: 67108864, message: 10240}}}'
}
# one_case INPUT OUTPUT: the fields for a case whose files are part of the request
one_case() {
  jq -n --arg input "$1" --arg output "$2" '{
    dynamicFiles: [{type: "remote", name: "1.in", file: {type: "direct", content: $input}},
                   {type: "remote", name: "1.out", file: {type: "direct", content: $output}}],
    test: {policy: "all", cases: [{input: "1.in", output: "1.out"}]}}'
}
# judge JUDGE FIELDS: submits a program and prints its verdict
judge() {
  id=$(jq -n --argjson judge "$1" --argjson fields "$2" '{problem_id: "p", user_id: "u", request: ({judge: $judge} + $fields)}' |
    curl -sS "$RELAY/v1/submissions" -H "Authorization: Bearer $TOKEN" -H "Idempotency-Key: $RANDOM-$RANDOM" \
      -H 'Content-Type: application/json' -d @- | jq -r .id)
  # A parked or canceled submission has no verdict, so print its state instead.
  while submission=$(curl -sS --fail-with-body "$RELAY/v1/submissions/$id" -H "Authorization: Bearer $TOKEN"); do
    jq -er 'select(.state != "pending" and .state != "judging") | .verdict // .state' <<<"$submission" && return
    sleep 0.2
  done
  return 1
}
