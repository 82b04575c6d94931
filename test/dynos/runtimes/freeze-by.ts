import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { onTestFinished } from 'vitest';

export const AGENT = [process.execPath, join(import.meta.dirname, 'freezing-agent.ts')];

export async function freezeBy([file = '', ...args]: string[], limitMs: number) {
  const agent = spawn(file, args, { stdio: ['pipe', 'pipe', 'inherit'] });
  onTestFinished(() => void agent.kill('SIGKILL'));
  agent.stdin.write(`${limitMs}\n`);
  return { agent, mapped: String(await once(agent.stdout, 'data')).trim() };
}
