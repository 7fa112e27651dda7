-- Expression: a row of `api_tokens` as JSON for `Token`.
--
-- A use is noted once a minute. After the expiry only a client's is noted, and its first one at once.

json_build_object(
    'name', name,
    'tenant', tenant,
    'role', role,
    'shared_controls', shared_controls,
    'expires_at', expires_at,
    'seconds_left', extract(epoch from expires_at - clock_timestamp()),
    'should_note_use', case
        when expires_at <= clock_timestamp() and role <> 'client' then false
        when expires_at <= clock_timestamp() and last_used_at < expires_at then true
        else last_used_at is null or last_used_at < clock_timestamp() - interval '1 minute'
    end
)::text
