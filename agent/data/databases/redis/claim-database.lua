-- Atomically returns an add-on's database, or assigns it the first free one. The arguments from the fourth on are
-- (add-on, database) pairs from the ACL. They count as assignments too, because users can outlive the server's data. A
-- database that contains keys is never free. Database 0 goes only with the whole server.
for each = 4, #ARGV, 2 do redis.call('HSETNX', KEYS[1], ARGV[each], ARGV[each + 1]) end
local mine = redis.call('HGET', KEYS[1], ARGV[1])
if mine then return tonumber(mine) end
local taken = {}
for _, each in ipairs(redis.call('HVALS', KEYS[1])) do taken[tonumber(each)] = true end
if taken[0] or (ARGV[2] == '0' and next(taken)) then return @NOT_SHARED@ end
local found = @NO_ROOM@
for each = tonumber(ARGV[2]), tonumber(ARGV[3]) - 1 do
  if not taken[each] then
    redis.call('SELECT', each)
    if redis.call('DBSIZE') == 0 then found = each break end
  end
end
redis.call('SELECT', @BOOKS_DATABASE@)
if found >= 0 then redis.call('HSET', KEYS[1], ARGV[1], found) end
return found
