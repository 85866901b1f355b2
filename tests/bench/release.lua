-- SCIM requests for release.sh: `-- create STEM` makes new users, and `-- filter STEM USERS` looks
-- for those of scim_import. The line of results is that of wrk.lua.

dofile("tests/bench/wrk.lua")

local user = '{"schemas":["urn:ietf:params:scim:schemas:core:2.0:User"],"userName":"%s@example.org",' ..
    '"externalId":"%s","name":{"givenName":"Ann","familyName":"Lee"},"active":true,' ..
    '"emails":[{"type":"work","primary":true,"value":"%s@example.org"}]}'

function init(args)
    local serial = 0
    wrk.headers["Content-Type"] = args[1] == "create" and "application/scim+json" or nil
    request = function()
        serial = serial + 1
        if args[1] == "create" then
            local name = args[2] .. "-" .. serial
            return wrk.format("POST", nil, nil, user:format(name, name, name))
        end
        local name = "u" .. serial % tonumber(args[3]) + 1 .. "@example.org"
        return wrk.format("GET", wrk.path .. "?filter=userName+eq+%22" .. name .. "%22")
    end
end
