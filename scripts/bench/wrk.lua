-- Prints a WrkResult (wrk.ts) as the last line.
function done(summary, latency)
  local e = summary.errors
  print(string.format('{"requests":%d,"failed":%d,"seconds":%f,"medianUs":%d,"worstUs":%d}',
    summary.requests, e.connect + e.read + e.write + e.status + e.timeout,
    summary.duration / 1e6, latency:percentile(50), latency.max))
end

-- wrk has no flag for the method. A request with a content type becomes a small POST.
if wrk.headers["Content-Type"] then
  wrk.method = "POST"
  wrk.body = "hello"
end
