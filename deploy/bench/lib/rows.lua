-- A wrk script that gets or puts random rows of 100 bytes. Arguments: GET|PUT ROWS SEED.
local requests = {}

function init(args)
  local put = args[1] == "PUT"
  math.randomseed(tonumber(args[3]))
  for row = 1, tonumber(args[2]) do
    local path = "/v1/keyspaces/strong/keys/k" .. row .. (put and "" or "?level=strong")
    requests[row] = wrk.format(args[1], path, nil, put and string.rep("v", 100) or nil)
  end
end

function request()
  return requests[math.random(#requests)]
end

-- Prints the requests per second, the p99 latency in milliseconds, and the number of failures.
function done(summary, latency)
  local errors = summary.errors
  local failed = errors.connect + errors.read + errors.write + errors.status + errors.timeout
  print("result", summary.requests / summary.duration * 1e6, latency:percentile(99) / 1000, failed)
end
