// Preloaded into the agent of a small host, which then reports 2 GiB of memory.
const os = require('node:os');
os.totalmem = () => 2 * 1024 ** 3;
os.freemem = () => 1024 ** 3;
require('node:module').syncBuiltinESMExports();
