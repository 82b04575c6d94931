/* Preloaded into a process, which then sees the processor of a Raspberry Pi 4. */
const fs = require('node:fs');

const { readFileSync } = fs;
fs.readFileSync = (path, ...rest) =>
  path === '/proc/cpuinfo' ? 'Features\t: fp asimd evtstrm crc32 cpuid\n' : readFileSync(path, ...rest);
require('node:module').syncBuiltinESMExports();
