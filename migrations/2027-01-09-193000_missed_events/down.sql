drop table missed_events;
alter table stream_marks drop column copied_through;
alter table consumer_groups
    drop column acknowledged_until, drop column is_behind, drop column lost_from, drop column lost_until,
    drop column lacks_room;
