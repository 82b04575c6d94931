import { createInterface } from 'node:readline';
import { connectEngine } from '../../../agent/lib/docker/engine.ts';
import { containerWriter } from '../../../agent/dynos/runtimes/freezing/container-writer.ts';
import { DynoFreezer } from '../../../agent/dynos/runtimes/freezing/dyno-freezer.ts';
import { MapsHelper } from '../../../agent/dynos/runtimes/freezing/maps-helper.ts';
import type { VolumeWriter } from '../../../agent/dynos/runtimes/freezing/pausable.ts';
import { SignalPause } from '../../../agent/dynos/runtimes/freezing/signal-pause.ts';
import { STACK_IMAGE } from '../../../src/api/stack.ts';

/** An agent for tests to stop or kill: `freezing-agent.ts PID|CONTAINER`. Each line of input is the limit of a freeze. */
const [, , target = ''] = process.argv;

async function open(): Promise<VolumeWriter> {
  if (/^\d+$/.test(target))
    return { pausable: new SignalPause(() => [Number(target)]), mapped: async () => [] };
  const engine = await connectEngine();
  return await containerWriter(
    engine.getContainer(target),
    new MapsHelper({
      helper: { engine, peer: target, image: STACK_IMAGE },
      closing: new AbortController().signal,
    }),
  );
}

const freezer = new DynoFreezer();
freezer.add('dyno', ['/data'], open);
for await (const line of createInterface({ input: process.stdin })) {
  const opened = await freezer.opened(['/data']);
  const { mapped } = await freezer.freeze(['/data'], Number(line));
  process.stdout.write([...mapped].filter((inode) => opened.has(inode)).join(' ') + '\n');
}
