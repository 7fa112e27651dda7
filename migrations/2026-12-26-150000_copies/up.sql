-- Hashes of the addresses and callback keys with which this database was used. A replica that shares none of them may be working on a
-- copy. While there is none, the next replica to start is accepted.
create table deployment_marks (
    mark text collate "C" primary key,
    -- The replica's role. Null in the row with which an operator accepts the next replica, whatever its marks.
    role text collate "C",
    seen_at timestamptz not null default clock_timestamp()
);

-- The replica sends no jobs and webhooks until an operator says whether the database is the original or a copy.
alter table instances add column awaits_decision boolean not null default false;

-- The name of the database and the oid of this table when the row was written. They tell a copy on the same server from its
-- original. Null in the rows of earlier versions.
alter table watermarks add column origin text collate "C";
