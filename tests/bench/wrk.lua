-- GET, or with `-- post` POST with a new 20-byte name each time; with `-- item` GET of one user.
-- Prints one line of key=value. wrk counts a status above 399 as an error.

local chars = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789"
local stem, serial

-- The request as wrk would write it, cut at a mark of as many bytes as will stand in its place: the
-- body's length is fixed. The serial number, made text by `write`, stands there.
local function count_up(body, mark, write)
    local whole = wrk.format(nil, nil, nil, body)
    local at = whole:find(mark, 1, true)
    local head, tail = whole:sub(1, at - 1), whole:sub(at + #mark)
    request = function()
        serial = serial + 1
        return head .. write(serial) .. tail
    end
end

function init(args)
    math.randomseed(os.time() + (tonumber(args[2]) or 0))
    if args[1] == "item" then
        wrk.path = "/users/7"
    end
    if args[1] ~= "post" then
        return
    end
    wrk.method = "POST"
    wrk.headers["Content-Type"] = "application/json"
    local letters = {}
    for i = 1, 12 do
        local at = math.random(#chars)
        letters[i] = chars:sub(at, at)
    end
    stem = table.concat(letters)
    serial = 0
    count_up('{"name":"' .. stem .. '@@@@@@@@"}', "@@@@@@@@", function(n)
        return string.format("%08d", n)
    end)
end

function done(summary, latency, requests)
    local e = summary.errors
    io.write(string.format(
        "requests=%d ms=%.0f rate=%.0f errors=%d p50_us=%d p99_us=%d max_us=%d\n",
        summary.requests, summary.duration / 1e3, summary.requests / (summary.duration / 1e6),
        e.connect + e.read + e.write + e.status + e.timeout,
        latency:percentile(50), latency:percentile(99), latency.max))
end
