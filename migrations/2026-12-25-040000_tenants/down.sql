alter table dead_letters drop column summary;
drop trigger api_tokens_defaults on api_tokens;
drop function fill_token_defaults, is_only_tenant;
alter table api_tokens drop column shared_controls, drop column expires_at;
