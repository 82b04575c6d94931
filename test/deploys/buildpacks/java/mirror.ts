import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { globSync, realpathSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { dirname } from 'node:path';
import { writeFiles, type Files } from '../../builds/build-peer.ts';
import { tempDir } from '../../../helpers/temp-dir.ts';

export type Mirror = { readonly url: string; isDown: boolean } & Disposable;

export function hostJdkBin(): string {
  return dirname(realpathSync(globSync('/usr/lib/jvm/*/bin/javac').sort()[0] ?? ''));
}

/**
 * Serves Temurin's API, Maven, and Debian's Maven repository. The archives only call the host's programs, which saves
 * packing them. Java 11 has a wrong checksum.
 */
export async function startMirror(): Promise<Mirror> {
  const call = (program: string): string => `#!/bin/sh\nexec ${program} "$@"\n`;
  const jdk = await archive({
    'top/release': 'JAVA_VERSION="17.0.1"\n',
    'top/bin/java': call(`${hostJdkBin()}/java -XX:TieredStopAtLevel=1`),
    'top/bin/jar': call(`${hostJdkBin()}/jar`),
  });
  const maven = await archive({ 'top/bin/mvn': call('/usr/share/maven/bin/mvn') });
  const answer = async (path: string): Promise<string | Buffer> => {
    if (mirror.isDown) throw new Error('down');
    const major = /^\/v3\/assets\/latest\/(\d+)\/hotspot\?/.exec(path)?.[1];
    if (major !== undefined) return JSON.stringify([{ release_name: `jdk-${major}.0.1+2` }], null, 4);
    if (path.startsWith('/v3/binary/version/')) return path.includes('/jdk-17.0.1%2B2/') ? jdk : 'other';
    if (path.startsWith('/v3/checksum/')) return `${createHash('sha256').update(jdk).digest('hex')}  a.tgz\n`;
    if (path.endsWith('-bin.tar.gz')) return maven;
    if (path.endsWith('-bin.tar.gz.sha512')) return createHash('sha512').update(maven).digest('hex');
    const file = await readFile(`/usr/share/maven-repo${path.replace(/\.sha1$/, '')}`);
    return path.endsWith('.sha1') ? createHash('sha1').update(file).digest('hex') : file;
  };
  const server = createServer((request, response) => {
    answer(request.url ?? '').then(
      (body) => response.end(body),
      () => response.writeHead(404).end(),
    );
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const mirror: Mirror = {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    isDown: false,
    [Symbol.dispose]: () => void server.close(),
  };
  return mirror;
}

async function archive(files: Files): Promise<Buffer> {
  await using dir = await tempDir();
  await writeFiles(dir.path, files);
  return execFileSync('tar', ['-cz', '-C', dir.path, 'top']);
}
