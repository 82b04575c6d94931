import { pino } from 'pino';
import { openProcessRuntime } from '../../../agent/dynos/runtimes/process/process-runtime.ts';
import type { DynoSpec } from '../../../src/interfaces/runtime.ts';

/** An agent for tests to kill: `crashing-agent.ts DIR auto|off SPEC`. Starts one dyno and prints its output. */
const [, , dir, bubblewrap, spec] = process.argv;
const log = pino({ level: 'silent' });
const runtime = await openProcessRuntime({
  dir: dir ?? '',
  log,
  bubblewrap: bubblewrap === 'off' ? 'off' : 'auto',
});
runtime.onEvent((event) => {
  if (event.tag === 'output') process.stdout.write(`${event.text}\n`);
});
await runtime.start(JSON.parse(spec ?? '') as DynoSpec);
