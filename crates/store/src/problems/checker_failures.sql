-- Returns the submissions that have a result in which the checker or interactor failed, each with the message and
-- what that program has written.

select
    submission_id as trial,
    case
        when failed ->> 'kind' = 'SystemCompileError' then concat(
            'the checker or interactor does not compile: ',
            report #>> '{{result,extra,interactor,compileMessage}}', report #>> '{{result,extra,spj,compileMessage}}'
        )
        else concat_ws(
            E'\n',
            coalesce(failed ->> 'extraMessage', failed ->> 'kind'),
            nullif(report #>> '{{checker_failure,case,checker_output,text}}', ''),
            nullif(report #>> '{{checker_failure,error_output,text}}', '')
        )
    end as message,
    report -> 'checker_failure' as details
from results
cross join lateral jsonb_path_query_first(
    report, '$.result.cases[*] ? (@.kind starts with "System" && @.kind != "SystemError")'
) as failed
where submission_id = any({trials}) and disposition = 'system_error' and failed is not null
