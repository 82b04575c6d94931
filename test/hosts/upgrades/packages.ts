import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { cpSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { dirname, join } from 'node:path';
import { ROOT } from '../../../scripts/lib/agent-process.ts';
import { builtKith } from '../../../scripts/lib/built-kith.ts';

const PASSES_CHECK = "if (process.argv.includes('--help')) process.exit(0);";

export const BROKEN = {
  atImport: "import 'a-missing-dependency';",
  atStart: `${PASSES_CHECK} process.exit(3);`,
  hanging: `${PASSES_CHECK} Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0);`,
} as const;

export function packFiles(dir: string, files: Readonly<Record<string, string>>): string {
  for (const [name, text] of Object.entries(files)) {
    const path = join(dir, 'package', name);
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, text);
  }
  execFileSync('tar', ['-czf', 'kith.tgz', 'package'], { cwd: dir });
  return join(dir, 'kith.tgz');
}

/** A package with Kith's layout, whose agent is `main`. */
export function packAgent(dir: string, version: string, main: string): string {
  const manifest = JSON.stringify({
    name: 'kith',
    version,
    type: 'module',
    bin: { 'git-remote-kith': 'cli/kith' },
  });
  return packFiles(join(dir, version), {
    'package.json': manifest,
    'dist/package.json': manifest,
    'dist/agent/main.js': main,
    'dist/agent/router/main.js': '',
    'dist/agent/upgrades/supervisor.js': '',
    'dist/buildpacks/none': '',
    'node_modules/none': '',
  });
}

/** A package that runs this checkout's build under another version. It needs no download. */
export function packCheckout(dir: string, version: string): string {
  const home = join(dir, `checkout-${version}`);
  const copy = join(home, 'dist');
  cpSync(builtKith(), copy, { recursive: true });
  symlinkSync(join(ROOT, 'node_modules'), join(home, 'node_modules'));
  writeFileSync(join(copy, 'package.json'), JSON.stringify({ version, type: 'module' }));
  return packAgent(dir, version, `import ${JSON.stringify(join(copy, 'agent', 'main.js'))};`);
}

/** An npm registry on loopback with one version of `@example/kith`. It announces the hash of `hashed`. */
export async function serveRegistry(
  version: string,
  file: string,
  hashed: string = file,
): Promise<{ readonly url: string } & AsyncDisposable> {
  const name = '@example/kith';
  const integrity = `sha512-${createHash('sha512').update(readFileSync(hashed)).digest('base64')}`;
  const server = createServer((request, response) => {
    const dist = { integrity, tarball: `http://${request.headers.host}/kith.tgz` };
    const versions = { [version]: { name, version, dist } };
    response.end(
      request.url === '/kith.tgz'
        ? readFileSync(file)
        : JSON.stringify({ name, 'dist-tags': { latest: version }, versions }),
    );
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    [Symbol.asyncDispose]: () => server[Symbol.asyncDispose](),
  };
}
