import { createHash, randomUUID } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import type { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { extract } from 'tar-stream';
import { replaceFile } from '../../../../outside/replace.ts';
import { mountRecord, planMounts } from '../../../../src/deploys/builds/cache-mounts.ts';
import { messageOf } from '../../../../src/errors.ts';
import type { AppId } from '../../../../src/ids.ts';
import { visibleText } from '../../../../src/lib/text/visible-text.ts';

type MountJob = {
  readonly app: AppId;
  /** A file in the build root. */
  readonly recordPath: string;
  readonly print: (line: string) => void;
  readonly signal: AbortSignal;
};

const HASH_CHARS = 12;
/** A step with a higher status was ended by a signal. */
const OWN_STATUS_MAX = 128;

/** It is outside the app's cache folder, which a killed agent loses while Docker keeps the layers. */
export function mountRecordPath(root: string, app: AppId): string {
  return join(root, `.mounts-${app}`);
}

/** Runs a build with a namespace of cache mounts that cannot mislead it. See src/deploys/builds/cache-mounts.ts. */
export async function withCacheMounts<T>(
  { app, recordPath, print, signal }: MountJob,
  context: Readable,
  build: (namespace: string) => Promise<T>,
): Promise<T> {
  const files = await filesIn(context, signal);
  const path = mountRecordPath(dirname(recordPath), app);
  const last = await readFile(path, 'utf8')
    .then((text) => mountRecord.parse(JSON.parse(text)))
    .catch(() => null);
  const { record, reason } = planMounts(last, files, Date.now(), `${app}-${randomUUID()}`);
  if (reason !== null) print(`       Starting with empty cache mounts, because ${visibleText(reason)}`);
  await replaceFile(path, JSON.stringify(record));
  // A failure only costs the next build its mounts.
  const keep = (): Promise<void> =>
    replaceFile(path, JSON.stringify({ ...record, endedMs: Date.now() })).catch(() => undefined);
  try {
    const built = await build(record.namespace);
    await keep();
    return built;
  } catch (error) {
    // Docker's API has the status only in its message.
    if (Number(/exit code: (\d+)$/.exec(messageOf(error))?.[1]) <= OWN_STATUS_MAX) await keep();
    throw error;
  }
}

async function filesIn(context: Readable, signal: AbortSignal): Promise<ReadonlyMap<string, string>> {
  const files = new Map<string, string>();
  const entries = extract();
  const fed = pipeline(context, entries, { signal });
  // The loop below throws the same error.
  fed.catch(() => undefined);
  for await (const entry of entries) {
    const { name, linkname } = entry.header;
    const hash = createHash('sha256').update(JSON.stringify([name, linkname]));
    for await (const chunk of entry as unknown as Readable) hash.update(chunk as Buffer);
    files.set(hash.digest('base64url').slice(0, HASH_CHARS), name);
  }
  await fed;
  return files;
}
