# The part of the OpenAPI document that the packages in clients/ cover, without prose, so that rewording changes no package.
def references: [.. | ."$ref"? // empty | split("/")[-1]];

.components.schemas as $all
| def closure: (. + ([$all[.[]]] | references) | unique) as $more | if $more == . then . else $more | closure end;
  "/v1/admin/problems/{problem_id}" as $problem
| (.paths | {
    ($problem): (.[$problem] | {put}),
    "/v1/admin/submissions/{id}:rejudge",
    "/v1/admin/submissions/{id}:exclude",
    "/v1/admin/submissions/{id}:include",
    "/v1/admin/users:disqualify",
    "/v1/admin/users:reinstate",
    "/v1/admin/disqualifications",
    "/v1/admin/rejudge-batches": (."/v1/admin/rejudge-batches" | {post})
  }) as $for_operators
| (.webhooks | with_entries(select($all[.key + "Data"]) | .value = {"$ref": "#/components/schemas/\(.key)Data"})) as $payloads
| ["Verdict", "SubmissionState"] as $names
| .paths |= with_entries(select(.key | test("^/v1/(submissions|events|runs|languages|problems|results$)") and (endswith("/live") | not)))
| .paths += $for_operators
| del(.webhooks)
| .components.schemas = ([.paths, $payloads] | references + $names | closure | map({key: ., value: $all[.]}) | from_entries)
# The payload of each type of event.
| .components.schemas.Payloads = {type: "object", properties: $payloads, required: ($payloads | keys)}
# Python gets these as enum classes, so that each name is a constant.
| .components.schemas[$names[]]["x-enum-field-as-literal"] = false
| del(.. | objects | (.description, .summary) | strings)
| del(.. | objects | .example, .examples)
