import { execFile } from 'node:child_process';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { readFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { writeFiles, type Files } from '../builds/build-peer.ts';
import { tempDir } from '../../helpers/temp-dir.ts';

const PACKAGE = `
require 'rubygems/package'
Dir.chdir(ARGV[0])
Gem::Package.build(Gem::Specification.new do |gem|
  gem.name, gem.version, gem.summary, gem.authors = ARGV[1], ARGV[2], 'For tests', ['Kith']
  gem.files = Dir['lib/**/*'].select { |path| File.file?(path) } + Dir['exe/*']
  gem.bindir = 'exe'
  gem.executables = Dir['exe/*'].map { |path| File.basename(path) }
end, true)
`;

export type GemServer = { readonly url: string } & AsyncDisposable;

/**
 * Serves version 1.0 of each gem through Bundler's compact index. `gems` maps gem names to their files.
 * @see https://guides.rubygems.org/rubygems-org-compact-index-api/
 */
export async function serveGems(gems: Readonly<Record<string, Files>>): Promise<GemServer> {
  const dir = await tempDir();
  const answers = new Map<string, Buffer>();
  let versions = 'created_at: 2024-01-01T00:00:00Z\n---\n';
  for (const [name, files] of Object.entries(gems)) {
    await writeFiles(join(dir.path, name), files);
    await promisify(execFile)('ruby', ['-e', PACKAGE, join(dir.path, name), name, '1.0']);
    const gem = await readFile(join(dir.path, name, `${name}-1.0.gem`));
    const info = `---\n1.0 |checksum:${createHash('sha256').update(gem).digest('hex')}\n`;
    answers.set(`/gems/${name}-1.0.gem`, gem);
    answers.set(`/info/${name}`, Buffer.from(info));
    versions += `${name} 1.0 ${createHash('md5').update(info).digest('hex')}\n`;
  }
  answers.set('/versions', Buffer.from(versions));
  const server = createServer((request, response) => {
    const found = answers.get(request.url ?? '');
    if (found === undefined) response.writeHead(404).end();
    else response.end(found);
  });
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  return {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    async [Symbol.asyncDispose]() {
      server.close();
      await dir[Symbol.asyncDispose]();
    },
  };
}
