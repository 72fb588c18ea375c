/**
 * The Lua side of the sandbox. It defines `run`, which runs one script on one object.
 *
 * A script sees only the names that `environment` lists. Argo CD uses gopher-lua, which implements Lua 5.1, and this
 * runtime is Lua 5.4. The replacements below behave as the functions of gopher-lua do.
 */
export const luaPrelude = `
local maxInstructions, maxMessageBytes = ...
-- All runs share the metatable of strings, so a script must not reach it.
getmetatable('').__metatable = false
string.dump = nil

local function copy(library)
  local copied = {}
  for name, value in pairs(library) do copied[name] = value end
  return copied
end

local function requireTable(value, name)
  if type(value) ~= 'table' then
    error(("bad argument #1 to '%s' (table expected, got %s)"):format(name, type(value)), 3)
  end
end

-- Lua 5.1 has one type of number, so it prints 4 / 2 as 2.
local function plain(value)
  return math.type(value) == 'float' and math.tointeger(value) or value
end

local format = string.format
function string.format(pattern, ...)
  local values, at = table.pack(...), 0
  pattern = pattern:gsub('(%%[-+ #0-9.]*)(.)', function(flags, verb)
    if verb == '%' then return nil end
    at = at + 1
    if verb == 'd' and math.type(values[at]) == 'float' then values[at] = math.modf(values[at]) end
    values[at] = plain(values[at])
    return verb == 'v' and flags .. 's' or nil
  end)
  return format(pattern, table.unpack(values, 1, values.n))
end

function table.getn(list) requireTable(list, 'getn') return #list end
table.maxn = table.getn

-- Go sorts short lists by insertion. That keeps equal items in order, and accepts a comparison with <=.
local sort = table.sort
function table.sort(list, isBefore)
  if #list > 12 then return sort(list, isBefore) end
  isBefore = isBefore or function(a, b) return a < b end
  for last = 2, #list do
    for at = last, 2, -1 do
      if not isBefore(list[at], list[at - 1]) then break end
      list[at], list[at - 1] = list[at - 1], list[at]
    end
  end
end

function math.pow(base, exponent) return plain(base ^ exponent) end
math.mod = math.fmod

-- Keys are sorted, so that the same object always has the same health.
local function sortedPairs(map)
  requireTable(map, 'pairs')
  local keys, at = {}, 0
  for key in next, map do keys[#keys + 1] = key end
  sort(keys, function(a, b)
    if type(a) ~= type(b) then return type(a) < type(b) end
    return (type(a) == 'string' or type(a) == 'number') and a < b
  end)
  return function()
    repeat at = at + 1 until keys[at] == nil or map[keys[at]] ~= nil
    return keys[at], map[keys[at]]
  end
end

-- os.time would use the time zone of this machine.
local function utcSeconds(year, month, day, hour, minute, second)
  local months = year * 12 + month - 3
  year, month = months // 12, months % 12
  local days = year * 365 + year // 4 - year // 100 + year // 400 + (153 * month + 2) // 5 + day - 719469
  return ((days * 24 + hour) * 60 + minute) * 60 + second
end

local function environment(object, now)
  local env = {
    obj = object, _VERSION = 'Lua 5.1',
    assert = assert, error = error, next = next, pcall = pcall, xpcall = xpcall, select = select, type = type,
    rawequal = rawequal, rawget = rawget, rawset = rawset, getmetatable = getmetatable, unpack = table.unpack,
    pairs = sortedPairs,
    ipairs = function(list) requireTable(list, 'ipairs') return ipairs(list) end,
    tonumber = function(...) return plain(tonumber(...)) end,
    tostring = function(value) return tostring(plain(value)) end,
    print = function() end,
    -- A finalizer would run later, during another script.
    setmetatable = function(target, meta)
      if type(meta) == 'table' then rawset(meta, '__gc', nil) end
      return setmetatable(target, meta)
    end,
    string = copy(string), table = copy(table), math = copy(math),
    os = {
      time = function(date)
        if date == nil then return now end
        local function part(name, default) return tonumber(date[name]) or default end
        return utcSeconds(part('year', -1), part('month', -1), part('day', -1), part('hour', 12), part('min', 0), part('sec', 0))
      end,
      date = function(pattern, time) return os.date('!' .. (pattern or '%c'):gsub('^!', ''), math.floor(time or now)) end,
    },
  }
  local modules = { os = env.os, string = env.string, table = env.table, math = env.math }
  env.require = function(name) return modules[name] or error(('module %s is not available'):format(name), 2) end
  env._G = env
  return env
end

local function text(value)
  local isText = type(value) == 'string' or type(value) == 'number'
  return isText and tostring(plain(value)):sub(1, maxMessageBytes) or ''
end

function run(source, literal, now)
  local isOverLimit = false
  local function stop()
    isOverLimit = true
    -- From now on every instruction fails, so that the script cannot continue with pcall.
    debug.sethook(stop, '', 1)
    error('too many instructions', 0)
  end
  local thread = coroutine.create(function()
    local object = assert(load(literal, '=object', 't', {}))()
    local script, fault = load(source, '=health.lua', 't', environment(object, now))
    if script == nil then error(fault, 0) end
    math.randomseed(0)
    debug.sethook(stop, '', maxInstructions)
    local results = table.pack(script())
    return results[results.n]
  end)
  local isOk, result = coroutine.resume(thread)
  -- A script that failed can leave no free memory, so its stack is released before anything else is allocated.
  thread = nil
  if not isOk then collectgarbage() end
  if isOverLimit then return 'instructions', '', '' end
  if not isOk then return result == 'not enough memory' and 'memory' or 'error', '', text(result) end
  if result == nil then return 'nothing', '', '' end
  if type(result) ~= 'table' then return 'error', '', 'it returned a ' .. type(result) .. ' instead of a table' end
  if next(result) == nil then return 'nothing', '', '' end
  -- Go ignores the case of field names.
  local function field(lower, upper) return text(rawget(result, lower) or rawget(result, upper)) end
  return 'result', field('status', 'Status'), field('message', 'Message')
end
`
