import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { inNetwork } from '../../lib/agent-process.ts';
import type { Segment } from '../sites/segment.ts';
import type { World } from '../sites/world.ts';

/** Ends a capture, and tells whether it has seen a text. */
export type Capture = () => Promise<(text: string) => boolean>;

const START_MS = 30_000;

/** Records all traffic on a network. */
export async function startCapture(world: World, { namespace }: Segment): Promise<Capture> {
  const file = join(world.dir, `${namespace}.frames`);
  const [command, ...front] = inNetwork(namespace, 'python3');
  const child = world.servers.use(
    spawn(command, [...front, join(import.meta.dirname, 'capture.py'), file], {
      stdio: ['pipe', 'pipe', 'inherit'],
    }),
  );
  const exited = once(child, 'exit');
  await once(child.stdout, 'data', { signal: AbortSignal.timeout(START_MS) });
  return async () => {
    child.stdin.end();
    assert.equal((await exited)[0], 0, `The capture on ${namespace} is incomplete`);
    const frames = await readFile(file);
    return (text) => formsOf(text).some((form) => frames.includes(form));
  };
}

/** Basic auth puts a name before the password, so its Base64 can begin at three offsets. */
function formsOf(text: string): readonly string[] {
  return [text, ...[0, 1, 2].map((offset) => btoa(text.slice(offset)).slice(0, -4))];
}
