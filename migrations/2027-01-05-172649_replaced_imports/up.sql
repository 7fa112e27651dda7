-- Marks an imported submission that a live one with the same external ID, user and problem has replaced.
alter table imported_submissions add column is_replaced boolean not null default false;
