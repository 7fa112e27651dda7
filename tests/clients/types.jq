# The OpenAPI document as the packages in clients/ get their types from it: without prose, so that rewording changes no package.

.components.schemas as $all
# The payload of each type of event.
| (.webhooks | with_entries(select($all[.key + "Data"]) | .value = {"$ref": "#/components/schemas/\(.key)Data"})) as $payloads
| .components.schemas.Payloads = {type: "object", properties: $payloads, required: ($payloads | keys)}
| del(.webhooks)
# Python gets these as enum classes, so that each name is a constant.
| .components.schemas["Verdict", "SubmissionState"]["x-enum-field-as-literal"] = false
# A field can have one of these names too. Its schema is an object with a type.
| del(.. | objects | (.description, .summary, .example, .examples) | select(type != "object" or .type == null))
