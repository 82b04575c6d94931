import { readFileSync } from 'node:fs';
import { sumOf } from '../../../src/monitoring/metrics/request-counts.ts';
import type { AgentProcess } from '../../lib/agent-process.ts';
import { kith, must } from '../../lib/kith.ts';

/** Shows that the router did not win by leaving out its log. Returns how many lines did not reach the agent. */
export async function countDroppedLines({ dir }: AgentProcess): Promise<number> {
  const { stdout } = must(await kith(dir, ['logs', '-a', 'small']));
  if (!stdout.includes('status=200')) throw new Error("The router's lines are missing from the app's log");
  const drops = readFileSync(`${dir}.log`, 'utf8').matchAll(/"dropped":(\d+).*router log lines/g);
  return sumOf([...drops].map(([, count]) => Number(count)));
}
