-- Lists show the last 12 digits of an id, and the search finds them here. They are random, so no tenant is needed.
create index concurrently if not exists submissions_by_short_id on submissions ((right(id::text, 12) collate "C"));
