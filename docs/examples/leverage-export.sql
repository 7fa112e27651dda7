-- Leverage's finished submissions, for `judge-relay submissions import`. For MariaDB.
--
-- It builds requests for C and C++ on problems with 1 to 1,000 cases and no checker. Adapt the two URLs, the languages,
-- the limits and the checkers, so that a request equals the one that your backend would send. If your version has no
-- column checkerCode, remove that condition.
select
    s.id, s.userId, s.problemId, s.contestId, s.courseId, s.status, s.createdAt, s.updatedAt as judged_at,
    s.time as time_total_ms, s.memory as memory_bytes, u.username as user_name, p.title as problem_name,
    case when s.language in (0, 1, 2, 3, 5) and m.code is not null
        and p.spjId is null and coalesce(p.checkerCode, '') = '' and p.cases between 1 and 1000
    then json_object(
        'data', json_object('type', 'url', 'url', concat('https://files.example.org/tests/', p.id, '.zip')),
        'judge', json_object('type', 'normal', 'user', json_object(
            'source', json_extract(if(
                length(json_quote(m.code)) < 80000,
                json_object('type', 'direct', 'content', m.code),
                json_object('type', 'url', 'url', concat('https://files.example.org/sources/', s.id), 'hashsum', sha2(m.code, 256))
            ), '$'),
            'environment', json_object(
                'language', if(s.language in (0, 5), 'c', 'cpp'), 'system', 'Linux', 'arch', 'x64', 'options', json_object()
            ),
            'limit', json_object(
                'runtime', json_object('cpuTime', p.timeLimit, 'memory', p.memoryLimit << 20, 'output', 64 << 20),
                'compiler', json_object('cpuTime', 10000, 'memory', 512 << 20, 'output', 64 << 20, 'message', 60000)
            )
        )),
        'test', json_object('policy', 'all', 'cases', json_extract((
            select json_arrayagg(json_object('input', concat(seq, '.in'), 'output', concat(seq, '.out')) order by seq)
            from seq_1_to_1000
            where seq <= p.cases
        ), '$'))
    ) end as request
from submission s
join user u on u.id = s.userId
join problem p on p.id = s.problemId
left join submission_misc m on m.submissionId = s.id
where s.status not in (9, 10, 11);
