-- The hash by which a retry of a submission is recognised. It is the same as `NewSubmission::hash_with` in the service.

create or replace function enqueue_hash(s @schema@.submissions, request text)
returns bytea language plpgsql stable as $$
begin
    return sha256('judge-relay submission 1'::bytea || @schema@.hashed_field(s.problem_id) || @schema@.hashed_field(s.user_id)
                  || @schema@.hashed_field(s.contest_id) || @schema@.hashed_field(s.course_id) || @schema@.hashed_field(s.lane)
                  || @schema@.hashed_field(s.external_id) || @schema@.hashed_field(request));
end
$$;
