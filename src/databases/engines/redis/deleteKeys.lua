-- Deletes all keys of the current database. On FLUSHDB, the module "search" would delete the indexes and dictionaries of
-- all databases (RediSearch, onFlush).
local at = '0'
repeat
  local found = redis.call('scan', at, 'count', 100)
  at = found[1]
  for _, key in ipairs(found[2]) do
    redis.call('del', key)
  end
until at == '0'
return 'deleted'
