# Grants the role $4 to the member $3 on the managed zone $1 in the project $2. gcloud can only replace a zone's whole
# policy. The policy's etag makes that fail if it has changed meanwhile.
grant_on_zone() {
  policy=$(gcloud dns managed-zones get-iam-policy "$1" --project="$2" --format=json)
  printf '%s' "$policy" | jq --arg member "$3" --arg role "$4" '
    if any(.bindings[]?; .role == $role and .condition == null and any(.members[]; . == $member)) then .
    else .bindings += [{role: $role, members: [$member]}] end' >"$FILE"
  gcloud dns managed-zones set-iam-policy "$1" --project="$2" --policy-file="$FILE"
}
command -v jq >/dev/null || { echo "cannot grant a role on a managed zone: install jq" >&2; exit 1; }
