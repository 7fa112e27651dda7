-- The tables of the Java site.

create table solutions (
    id bigint generated always as identity primary key,
    user_id bigint not null,
    problem_id text not null,
    state text not null default 'pending',
    verdict text,
    -- Null for a pass-fail problem.
    score double precision,
    -- An operator has excluded the submission. It keeps its verdict, but does not count.
    excluded boolean not null default false,
    -- The marker, which records the events that the row already reflects.
    event_at timestamptz not null default 'epoch',
    event_sequence bigint not null default 0
);

-- Stands for whatever your site must do once for each event.
create table history (
    event_id uuid primary key,
    solution_id bigint not null references solutions,
    event_type text not null
);
