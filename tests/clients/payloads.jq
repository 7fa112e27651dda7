# The payloads of the events in the OpenAPI document, without prose. `Payloads` lists them by the event's type.
def references: [.. | ."$ref"? // empty | split("/")[-1]];

.components.schemas as $all
| def closure: (. + ([$all[.[]]] | references) | unique) as $more | if $more == . then . else $more | closure end;
  (.webhooks | with_entries(select($all[.key + "Data"]) | .value = {"$ref": "#/components/schemas/\(.key)Data"})) as $by_type
| {openapi, info}
| .components.schemas = ($by_type | references | closure | map({key: ., value: $all[.]}) | from_entries)
| .components.schemas.Payloads = {type: "object", properties: $by_type, required: ($by_type | keys)}
| del(.. | objects | .description | strings)
| del(.. | objects | .example, .examples)
