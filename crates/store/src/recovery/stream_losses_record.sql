-- Records a loss, or renews the stream's open one. Nothing is recorded for a stream that never had an entry, as in a
-- new installation or lane: it only has to be created.
--
-- `stream`: destination, or `results`
-- `what`: what was missing

insert into stream_losses (id, stream, what)
select gen_random_uuid(), {stream}, {what}
where case
    when {stream} = 'results' then exists (select 1 from judge_attempts)
    else exists (select 1 from outbox_events where destination = {stream} and published_at is not null)
end
on conflict (stream)
where recovered_at is null
do update
set found_at = clock_timestamp(), what = excluded.what
