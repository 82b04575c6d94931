# shellcheck shell=bash
await() { until grep -qs "$1" screen || grep -qs 'Script done' screen; do sleep 0.5; done; }
{ await 'password for'; echo sesame; await 'Script done'; } | script -efc 'kith peers:add ada@cellar -p 2222 --http 80' screen
