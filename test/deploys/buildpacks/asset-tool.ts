import type { Files } from '../builds/build-peer.ts';

/** A package.json whose dev dependency `bundle-up FROM TO` copies a file, and counts its runs in the file `runs`. */
export function withAssetTool(build: string): Files {
  return {
    'package.json': JSON.stringify({ scripts: { build }, devDependencies: { 'bundle-up': 'file:tool' } }),
    'tool/package.json': '{"name":"bundle-up","version":"1.0.0","bin":"run.js"}',
    'tool/run.js': `#!/usr/bin/env node
const fs = require('node:fs');
fs.copyFileSync(process.argv[2], process.argv[3]);
fs.appendFileSync('runs', 'x');
`,
  };
}
