-- A shadow batch can judge each submission several times, to find unstable verdicts. A further run is a rejudge of the shadow.

-- Readers take these tables in either order. To avoid a deadlock, take both locks quickly or none.
do $$
begin
    lock rejudge_batches, rejudge_items in share update exclusive mode;
    set local lock_timeout = '200ms';
    for tries_left in reverse 1000..0 loop
        begin
            lock rejudge_batches, rejudge_items;
            exit;
        exception when lock_not_available then
            if tries_left = 0 then
                raise;
            end if;
            perform pg_sleep(0.4);
        end;
    end loop;
end
$$;

alter table rejudge_batches add column repeat integer not null default 1 check (repeat = 1 or repeat > 1 and is_shadow);

-- The verdicts of all runs but the last, whose verdict is verdict_after.
alter table rejudge_items add column earlier_verdicts text[] collate "C" not null default '{}';

-- Keeps an item open until its last run. A trigger, because a replica of the previous version would end it after the first.
create function wait_for_last_run() returns trigger language plpgsql as $$
begin
    if exists (select from rejudge_batches b
               where b.id = new.batch_id and b.state <> 'cancelled' and b.repeat > cardinality(new.earlier_verdicts) + 1) then
        return null;
    end if;
    -- The statement may have read the shadow just before another replica started the last run.
    if new.earlier_verdicts <> '{}' and exists (select from submissions where id = new.shadow_id and state <> 'judged') then
        return null;
    end if;
    return new;
end
$$;

create trigger rejudge_items_repeated before update of state on rejudge_items for each row
    when (old.state = 'begun' and new.state = 'judged' and new.shadow_id is not null) execute function wait_for_last_run();
