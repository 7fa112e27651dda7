//! Lua scripts for operations that must be atomic. Each call handles a whole batch.

use std::sync::LazyLock;

use futures_util::future::try_join_all;
use redis::aio::MultiplexedConnection;
use redis::{RedisResult, Script};

/// Every script.
static ALL: [&LazyLock<Script>; 14] = [
    &APPEND,
    &APPEND_OWN,
    &ACK,
    &TAKE_OVER,
    &GIVE_UP,
    &DELETE_CONSUMERS,
    &BUFFER,
    &TRIM,
    &TRIM_EARLY,
    &RESTORE_GROUPS,
    &GROUPS,
    &ADOPT,
    &UNTRIMMED,
    &REPLACE,
];

/// `redis.pcall` and `redis.call`, whose errors name the command. Redis 7.0 does not say which one an ACL has refused.
const CALLS: &str = r"
local function try_call(command, ...)
  local reply = redis.pcall(command, ...)
  if type(reply) == 'table' and reply.err then
    local subcommand = (command == 'XINFO' or command == 'XGROUP') and ' ' .. (...) or ''
    reply.err = reply.err .. ' (' .. command .. subcommand .. ')'
  end
  return reply
end
local function call(...)
  local reply = try_call(...)
  if type(reply) == 'table' and reply.err then error(reply) end
  return reply
end";

fn script(body: &str) -> Script {
    with_shebang("", body)
}

fn with_shebang(shebang: &str, body: &str) -> Script {
    Script::new(&[shebang, CALLS, body].concat())
}

/// Loads all scripts in one round trip.
pub(super) async fn load(connection: &MultiplexedConnection) -> RedisResult<()> {
    let loads = ALL.map(|script| {
        let mut connection = connection.clone();
        async move { script.prepare_invoke().load_async(&mut connection).await }
    });
    try_join_all(loads).await.map(drop)
}

/// Appends entries unless their deduplication key says that they are there. KEYS: stream and deduplication key of each entry.
/// ARGV: time to live, then for each entry the number of field texts and the texts. An entry's deduplication key is
/// only set after its append has succeeded, so a failed append doesn't swallow the next try.
pub(super) static APPEND: LazyLock<Script> = LazyLock::new(|| {
    script(
        r"
local out, at = {}, 2
for i = 1, #KEYS, 2 do
  local stream, dedup = KEYS[i], KEYS[i + 1]
  local count = tonumber(ARGV[at])
  local known = call('GET', dedup)
  if known then
    out[#out + 1] = {'before', known}
  else
    local id = try_call('XADD', stream, 'NOMKSTREAM', '*', unpack(ARGV, at + 1, at + count))
    if type(id) == 'table' and id.err then
      out[#out + 1] = {'refused', id.err}
    elseif not id then
      out[#out + 1] = {'missing', ''}
    else
      local kept = try_call('SET', dedup, id, 'EX', ARGV[1])
      out[#out + 1] = {'now', id}
    end
  end
  at = at + count + 1
end
return out
",
    )
});

/// Acknowledges and deletes together, so that neither the pending list nor the stream keeps a remnant.
pub(super) static ACK: LazyLock<Script> = LazyLock::new(|| {
    script(
        r"
call('XACK', KEYS[1], ARGV[1], unpack(ARGV, 2))
return call('XDEL', KEYS[1], unpack(ARGV, 2))
",
    )
});

/// Claims one entry for a new consumer if its owner is still the expected one and it has not been handed out since, and counts
/// that. KEYS: stream and count.
pub(super) static TAKE_OVER: LazyLock<Script> = LazyLock::new(|| {
    script(
        r"
local key, group, id, owner, new, idle = KEYS[1], ARGV[1], ARGV[2], ARGV[3], ARGV[4], tonumber(ARGV[5])
local row = call('XPENDING', key, group, id, id, 1)[1]
if not row or row[2] ~= owner or row[3] < idle then return false end
call('INCR', KEYS[2])
call('EXPIRE', KEYS[2], ARGV[6])
return call('XCLAIM', key, group, new, 0, id)
",
    )
});

/// Makes a consumer's entries look idle for a day, so that any reaper takes them at its next pass.
pub(super) static GIVE_UP: LazyLock<Script> = LazyLock::new(|| {
    script(
        r"
if call('EXISTS', KEYS[1]) == 0 then return 0 end
local rows = try_call('XPENDING', KEYS[1], ARGV[1], '-', '+', 10000, ARGV[2])
if rows.err then return 0 end
for _, row in ipairs(rows) do
  call('XCLAIM', KEYS[1], ARGV[1], ARGV[2], 0, row[1], 'IDLE', 86400000, 'RETRYCOUNT', math.max(row[4] - 1, 0), 'JUSTID')
end
return #rows
",
    )
});

/// Deletes consumers that hold nothing, have been idle long enough and are not in the list of live replicas.
pub(super) static DELETE_CONSUMERS: LazyLock<Script> = LazyLock::new(|| {
    script(
        r"
if call('EXISTS', KEYS[1]) == 0 then return 0 end
local living = {}
for i = 3, #ARGV do living[ARGV[i]] = true end
local deleted = 0
for _, row in ipairs(call('XINFO', 'CONSUMERS', KEYS[1], ARGV[1])) do
  local info = {}
  for i = 1, #row, 2 do info[row[i]] = row[i + 1] end
  if info['pending'] == 0 and info['idle'] >= tonumber(ARGV[2]) and not living[info['name']] then
    call('XGROUP', 'DELCONSUMER', KEYS[1], ARGV[1], info['name'])
    deleted = deleted + 1
  end
end
return deleted
",
    )
});

/// Appends to the results stream while it is there and has room.
pub(super) static BUFFER: LazyLock<Script> = LazyLock::new(|| {
    script(
        r"
if call('XLEN', KEYS[1]) >= tonumber(ARGV[1]) then return 'full' end
local id = call('XADD', KEYS[1], 'NOMKSTREAM', '*', unpack(ARGV, 2))
return id or 'missing'
",
    )
});

/// Trims by age on Redis's own clock, and forgets an early trim whose entries would have expired by now. KEYS: as for
/// [`TRIM_EARLY`].
pub(super) static TRIM: LazyLock<Script> = LazyLock::new(|| {
    script(
        r"
local now = call('TIME')
local oldest = tonumber(now[1]) * 1000 - tonumber(ARGV[1])
for i = 1, #KEYS, 2 do
  call('XTRIM', KEYS[i], 'MINID', '~', string.format('%.0f', oldest))
  local trimmed_ms = tonumber(string.match(call('GET', KEYS[i + 1]) or '', '^%d+'))
  if trimmed_ms and trimmed_ms < oldest then call('DEL', KEYS[i + 1]) end
end
",
    )
});

/// Deletes the oldest entries that every group has acknowledged, and returns their number for each stream. It stops at
/// the same time in all streams, and works when Redis is full. KEYS: each stream and the key that records how far it was
/// trimmed. ARGV: the most entries per stream, our own group, the memory limit, then the time of the newest entry
/// that may go from each stream.
pub(super) static TRIM_EARLY: LazyLock<Script> = LazyLock::new(|| {
    with_shebang(
        "#!lua flags=allow-oom",
        r"
local function time_of(entry) return tonumber(string.match(entry[1], '^%d+')) end
local function acknowledged(key, newest)
  local entries = call('XRANGE', key, '-', newest, 'COUNT', ARGV[1])
  for _, row in ipairs(#entries > 0 and call('XINFO', 'GROUPS', key) or {}) do
    local group = {}
    for i = 1, #row, 2 do group[row[i]] = row[i + 1] end
    if #entries > 0 and group['name'] ~= ARGV[2] then
      -- An entry stays pending after it has expired. That one must not hold up the others.
      local pending = call('XPENDING', key, group['name'], entries[1][1], group['last-delivered-id'], 1)[1]
      entries = call('XRANGE', key, '-', pending and '(' .. pending[1] or group['last-delivered-id'], 'COUNT', #entries)
    end
  end
  return entries
end
local candidates, stop, counts = {}, math.huge, {}
for i = 1, #KEYS / 2 do
  local entries = acknowledged(KEYS[2 * i - 1], ARGV[3 + i])
  if #entries == tonumber(ARGV[1]) then stop = math.min(stop, time_of(entries[#entries])) end
  candidates[i] = entries
end
for i, entries in ipairs(candidates) do
  while #entries > 0 and time_of(entries[#entries]) > stop do table.remove(entries) end
  counts[i] = #entries
  if #entries > 0 then
    local last = entries[#entries][1]
    local ms, sequence = string.match(last, '(%d+)-(%d+)')
    call('XTRIM', KEYS[2 * i - 1], 'MINID', string.format('%s-%.0f', ms, sequence + 1))
    call('SET', KEYS[2 * i], last .. ' ' .. ARGV[3])
  end
end
return counts
",
    )
});

/// Marks the groups of a stream, and recreates the known ones that have no mark. Returns the groups that still count,
/// and the recreated ones. It works when Redis is full. KEYS: the stream and its marks. ARGV: our own group, then the
/// known ones.
///
/// A mark holds the time of an entry, or 0 while there's none. If it's older than everything that the stream has ever
/// contained, it's left over from a deleted stream and doesn't count.
pub(super) static RESTORE_GROUPS: LazyLock<Script> = LazyLock::new(|| {
    with_shebang(
        "#!lua flags=allow-oom",
        r"
local has_stream, all, recreated = call('EXISTS', KEYS[1]) == 1, {}, {}
local oldest, newest = math.huge, '0'
if has_stream then
  local row, info = call('XINFO', 'STREAM', KEYS[1]), {}
  for i = 1, #row, 2 do info[row[i]] = row[i + 1] end
  newest = string.match(info['last-generated-id'], '^%d+')
  if info['length'] < info['entries-added'] then
    oldest = 0
  elseif info['first-entry'] then
    oldest = tonumber(string.match(info['first-entry'][1], '^%d+'))
  end
elseif #ARGV > 1 then
  call('DEL', KEYS[2])
end
local function mark(name)
  local time = tonumber(call('HMGET', KEYS[2], name)[1] or '')
  return time and (time == 0 or time >= oldest) and time
end
for _, row in ipairs(has_stream and call('XINFO', 'GROUPS', KEYS[1]) or {}) do
  local group = {}
  for i = 1, #row, 2 do group[row[i]] = row[i + 1] end
  if group['name'] ~= ARGV[1] then
    if (mark(group['name']) or 0) == 0 then call('HSET', KEYS[2], group['name'], newest) end
    all[#all + 1] = group['name']
  end
end
for i = 2, #ARGV do
  if not mark(ARGV[i]) then
    if has_stream then
      call('XGROUP', 'CREATE', KEYS[1], ARGV[i], 0)
      call('HSET', KEYS[2], ARGV[i], newest)
      recreated[#recreated + 1] = ARGV[i]
    end
    all[#all + 1] = ARGV[i]
  end
end
return {all, recreated}
",
    )
});

/// Returns a row for each group of a stream. KEYS: the stream, and a hash with a note for each group. ARGV: the most
/// unread entries to count.
///
/// Redis's `lag` keeps including the entries that expired before the group read them, and a consumer can set it to
/// anything. So whenever the true number is known, the script notes the surplus and how many entries the group has
/// passed. That surplus holds until more entries than that have been removed, because the group may have skipped some.
pub(super) static GROUPS: LazyLock<Script> = LazyLock::new(|| {
    script(
        r"
local key, rows = KEYS[1], {}
if call('EXISTS', key) == 0 then return rows end
local function fields(row)
  local named = {}
  for i = 1, #row, 2 do named[row[i]] = row[i + 1] end
  return named
end
local now, info = call('TIME'), fields(call('XINFO', 'STREAM', key))
local first, length, added = info['first-entry'], info['length'], info['entries-added']
local function age(entry)
  return entry and math.max(now[1] * 1000 + math.floor(now[2] / 1000) - string.match(entry[1], '^%d+'), 0) or false
end
for _, row in ipairs(call('XINFO', 'GROUPS', key)) do
  local group = fields(row)
  local name, last, lag = group['name'], group['last-delivered-id'], group['lag']
  -- This fails for the highest possible ID, after which there's nothing to read.
  local entries = try_call('XRANGE', key, '(' .. last, '+', 'COUNT', ARGV[1])
  local unread = #entries < tonumber(ARGV[1]) and #entries or entries[1][1] == first[1] and length
  local note = call('HMGET', KEYS[2], name)[1] or '0 0'
  local surplus, passed = string.match(note, '(%S+) (%S+)')
  if lag and not unread and added - length <= tonumber(passed) then
    local rest = lag - surplus
    unread = rest >= #entries and rest < length and rest <= added - passed and rest
  end
  local update = lag and unread and string.format('%.0f %.0f', lag - unread, added - unread)
  -- A full or read-only Redis refuses this, but must still be reported on.
  if update and update ~= note then try_call('HSET', KEYS[2], name, update) end
  local pending = first and call('XPENDING', key, name, first[1], '+', 1)[1]
  local oldest = pending and call('XRANGE', key, pending[1], '+', 'COUNT', 1)[1] or entries[1]
  local event_id = oldest and fields(oldest[2])['event_id'] or ''
  local holds_first = oldest and oldest[1] == first[1] and 1 or 0
  rows[#rows + 1] = {name, group['pending'], unread, last, age(entries[1]), age(oldest), event_id, holds_first}
end
return rows
",
    )
});

/// Makes entries pending under the consumer `ARGV[2]` that the group has passed and that are pending nowhere; up to `ARGV[3]`.
/// It reads only the gaps between pending entries, which are normally empty.
pub(super) static ADOPT: LazyLock<Script> = LazyLock::new(|| {
    script(
        r"
local key, group, limit = KEYS[1], ARGV[1], tonumber(ARGV[3])
if call('XLEN', key) == 0 then return 0 end
local adopted, from = 0, '-'
local function adopt_until(last)
  while adopted < limit do
    local entry = call('XRANGE', key, from, last, 'COUNT', 1)[1]
    if not entry then return end
    call('XCLAIM', key, group, ARGV[2], 0, entry[1], 'FORCE', 'JUSTID')
    adopted, from = adopted + 1, '(' .. entry[1]
  end
end
for _, row in ipairs(call('XINFO', 'GROUPS', key)) do
  local info = {}
  for i = 1, #row, 2 do info[row[i]] = row[i + 1] end
  if info['name'] == group then
    for _, pending in ipairs(call('XPENDING', key, group, '-', info['last-delivered-id'], info['pending'] + 1)) do
      adopt_until('(' .. pending[1])
      from = '(' .. pending[1]
    end
    adopt_until(info['last-delivered-id'])
  end
end
return adopted
",
    )
});

/// 1 if the stream exists and has as many entries as were ever added to it.
pub(super) static UNTRIMMED: LazyLock<Script> = LazyLock::new(|| {
    script(
        r"
if call('EXISTS', KEYS[1]) == 0 then return 0 end
local row, info = call('XINFO', 'STREAM', KEYS[1]), {}
for i = 1, #row, 2 do info[row[i]] = row[i + 1] end
return info['length'] == info['entries-added'] and 1 or 0
",
    )
});

/// Sets a key to `ARGV[2]` if it still has the value `ARGV[1]`, which is empty for none. Also when Redis is full.
pub(super) static REPLACE: LazyLock<Script> = LazyLock::new(|| {
    with_shebang(
        "#!lua flags=allow-oom",
        r"
if (call('GET', KEYS[1]) or '') ~= ARGV[1] then return 0 end
call('SET', KEYS[1], ARGV[2])
return 1
",
    )
});

/// Returns the cursor of the stream of own events, and appends if it is the expected one. KEYS: stream and cursor. ARGV, if any:
/// expected cursor, new cursor, number of entries, their fields. A cursor counts only while the stream has had as many entries as
/// when it was written, so deleting the stream resets it and trimming does not.
pub(super) static APPEND_OWN: LazyLock<Script> = LazyLock::new(|| {
    script(
        r"
local added = 0
if call('EXISTS', KEYS[1]) == 1 then
  local info = call('XINFO', 'STREAM', KEYS[1])
  for i = 1, #info, 2 do
    if info[i] == 'entries-added' then added = info[i + 1] end
  end
end
local stored = call('HMGET', KEYS[2], 'cursor', 'added')
local cursor = stored[1] and tonumber(stored[2]) <= added and stored[1] or ''
if cursor == ARGV[1] then
  local width = (#ARGV - 3) / ARGV[3]
  for at = 4, #ARGV, width do call('XADD', KEYS[1], '*', unpack(ARGV, at, at + width - 1)) end
  call('HSET', KEYS[2], 'cursor', ARGV[2], 'added', added + ARGV[3])
end
return cursor
",
    )
});
