-- Which judger is active, and which stand by: protocol::controller::roster::Roster. It is not a part of `report`,
-- because a replica of 0.5.0 writes that without the fields that it does not know.
alter table controller_reports add column roster jsonb;
