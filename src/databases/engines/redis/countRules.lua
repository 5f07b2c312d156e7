-- Counts the time series of the current database that have compaction rules. A copied key has none, because the module
-- "timeseries" leaves out what names other keys (RedisTimeSeries, RestoreKey).
local at = '0'
local count = 0
repeat
  local found = redis.call('scan', at, 'count', 100)
  at = found[1]
  for _, key in ipairs(found[2]) do
    local info = redis.call('type', key).ok == 'TSDB-TYPE' and redis.call('ts.info', key) or {}
    for field = 1, #info, 2 do
      local name = info[field].ok or info[field]
      if name == 'rules' and #info[field + 1] > 0 then count = count + 1 end
    end
  end
until at == '0'
return count
