# Gives consumer.sh a crash before the acknowledgement, a second verdict with a lower sequence number, and a late event
# from before a data loss. Source it after that file. No entry may stay pending, and the verdict must be "accepted".

redis XREADGROUP GROUP my-backend worker-1 COUNT 3 STREAMS "$STREAM" '>'    # a crash: read, but not acknowledged
consume 0 && consume '>'
redis XPENDING "$STREAM" my-backend

ZERO=00000000-0000-0000-0000-000000000000
judged() {    # last digit of the event id, sequence, time, verdict
  apply "$(jq -nc --args '[["0-1", $ARGS.positional]]' event_type SubmissionJudged submission_id "$ZERO" \
    event_id "${ZERO%0}$1" sequence "$2" occurred_ms "$3" payload "{\"tenant\": \"default\", \"verdict\": \"$4\"}")"
}
judged 1 3 1000 wrong_answer    # PostgreSQL then loses this verdict
judged 2 2 9000 accepted        # the second judging
judged 1 3 1000 wrong_answer    # the first event again
judged 3 4 2000 wrong_answer    # another lost verdict, which arrives only now
resolve_doubts
psql "$DATABASE_URL" -Atc "select 'now ' || verdict from my_verdicts where submission_id = '$ZERO'"
