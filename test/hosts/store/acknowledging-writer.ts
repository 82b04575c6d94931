import pino from 'pino';
import { openStore } from '../../../agent/hosts/store/store.ts';
import { storedOp } from './ops.ts';

// Runs as a child process. Appends ops concurrently from a given sequence number and prints each number once its append
// resolves. Continues until killed, or until a write fails, in which case it prints the error code.
const [dir = '', from = '0'] = process.argv.slice(2);
const store = await openStore(dir, pino({ level: 'silent' }));
let next = Number(from);

async function writeOn(): Promise<void> {
  for (;;) {
    const seq = next;
    next += 1;
    await store.append([storedOp(seq, { text: `op ${seq} ${'x'.repeat(seq % 5000)}` })]);
    process.stdout.write(`${seq}\n`);
  }
}

try {
  await Promise.all(Array.from({ length: 16 }, writeOn));
} catch (error) {
  const code = error instanceof Error && 'code' in error ? String(error.code) : 'unknown';
  process.stdout.write(`failed ${code}\n`, () => process.exit(3));
}
