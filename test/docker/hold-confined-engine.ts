/* Starts a confined Engine, prints a line, and waits to be killed. Arguments: the data directory and a volume. */
import { startConfinedEngine } from '../../agent/deploys/builds/images/confined-engine.ts';
import { openBuildEngine } from '../../agent/deploys/builds/sandbox/build-engine.ts';
import { STACK_IMAGE } from '../../src/api/stack.ts';

const [workDir = '', volume = ''] = process.argv.slice(2);
const engine = (await openBuildEngine(workDir, STACK_IMAGE))!;
const signal = new AbortController().signal;
await startConfinedEngine({ engine, workDir, env: {}, print: () => undefined, signal }, volume);
process.stdout.write('ready\n');
