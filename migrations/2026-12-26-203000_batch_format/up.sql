-- 2: earlier versions would misread the batch. They ignore unknown filters, fail the items of an unknown patch, and keep the old
-- version of an uploaded problem.
alter table rejudge_batches add column format_version integer not null default 1;

-- A connection states in judge_relay.batch_format which format it reads. The error undoes the older replica's step, and a newer
-- replica takes it.
create function check_batch_format() returns trigger language plpgsql as $$
begin
    if (tg_op = 'INSERT' or old.state = 'waiting' or new.state = 'failed')
        and exists (select from rejudge_batches where id = new.batch_id and format_version > 1) then
        raise exception using errcode = 'object_not_in_prerequisite_state',
            message = format('batch %s waits for a replica of a newer version; finish the upgrade, or cancel the batch', new.batch_id);
    end if;
    return new;
end
$$;

create trigger rejudge_items_format before insert or update of state on rejudge_items for each row
    when (current_setting('judge_relay.batch_format', true) is distinct from '2') execute function check_batch_format();
