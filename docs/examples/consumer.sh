# A consumer of the Redis stream that keeps one verdict per submission. A rejudge or a second judging replaces the row,
# so sums over the table stay correct. Source this file in bash, with DATABASE_URL, REDIS_URL, RELAY and TOKEN set.

STREAM='{judge-relay}:events'
# `judge-relay up` gives Redis a socket. redis-py accepts its URL, but redis-cli needs the decoded path.
case $REDIS_URL in
  unix://*) SOCKET=${REDIS_URL#unix://}; SERVER=(-s "$(printf %b "${SOCKET//%/\\x}")") ;;
  *) SERVER=(-u "$REDIS_URL") ;;
esac
redis() { redis-cli "${SERVER[@]}" --no-auth-warning -2 --json "$@"; }
redis XGROUP CREATE "$STREAM" my-backend 0
psql "$DATABASE_URL" -c 'create table my_events (event_id uuid primary key)' \
  -c 'create table my_verdicts (submission_id uuid primary key, sequence bigint, occurred_ms bigint, verdict text)' \
  -c 'create table my_doubts (submission_id uuid primary key)'

# apply ENTRIES: stores the ids and the effects in one statement.
apply() {
  psql "$DATABASE_URL" -v ON_ERROR_STOP=1 -v entries="$1" <<'SQL'
    with judged as (
      select event.*
      from jsonb_array_elements(:'entries') as entry,  -- [id, [field, value, …]]; [id, null] if it has expired
           jsonb_to_record(jsonb_object(array(select jsonb_array_elements_text(nullif(entry->1, 'null')))))
             as event (event_id uuid, event_type text, submission_id uuid, sequence bigint, occurred_ms bigint, payload text)
      where event_type = 'SubmissionJudged' and payload::jsonb->>'tenant' = 'default'
    ), unseen as (
      insert into my_events select event_id from judged on conflict do nothing returning event_id
    ), doubts as (
      insert into my_doubts
      select submission_id
      from judged
      join (select submission_id, sequence, occurred_ms from my_verdicts
            union all select submission_id, sequence, occurred_ms from judged) known using (submission_id)
      where judged.sequence > known.sequence and judged.occurred_ms < known.occurred_ms
      on conflict do nothing
    )
    insert into my_verdicts as known
    select distinct on (submission_id) submission_id, sequence, occurred_ms, payload::jsonb->>'verdict'
    from judged join unseen using (event_id) order by submission_id, occurred_ms desc, sequence desc
    on conflict (submission_id) do update
    set sequence = excluded.sequence, occurred_ms = excluded.occurred_ms, verdict = excluded.verdict
    where (excluded.occurred_ms, excluded.sequence) > (known.occurred_ms, known.sequence);
SQL
}

# An event with a higher sequence but an earlier time may be from before a data loss. This asks which verdict holds.
resolve_doubts() {
  for id in $(psql "$DATABASE_URL" -Atc 'select submission_id from my_doubts'); do
    answer=$(curl -sS --fail-with-body -H "Authorization: Bearer $TOKEN" "$RELAY/v1/submissions?q=$id") || return
    psql "$DATABASE_URL" -v ON_ERROR_STOP=1 -v id="$id" -v answer="$answer" <<'SQL' || return
      update my_verdicts set verdict = coalesce(:'answer'::jsonb #>> '{items,0,verdict}', verdict)
      where submission_id = :'id';
      delete from my_doubts where submission_id = :'id';
SQL
  done
}

# consume 0 reads the pending entries, and consume ">" the new ones.
consume() {
  while true; do
    entries=$(redis XREADGROUP GROUP my-backend worker-1 COUNT 100 BLOCK 500 STREAMS "$STREAM" "$1" | jq -c '.[0][1] // []')
    [ "$entries" != '[]' ] || break
    apply "$entries" || return
    resolve_doubts || return
    redis XACK "$STREAM" my-backend $(jq -r '.[][0]' <<<"$entries")
  done
}
