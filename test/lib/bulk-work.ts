/* Drops 200 MB of small buffers between some that stay, and exits once most of that memory is back with the host. */
import { setTimeout as sleep } from 'node:timers/promises';
import { keepReturningMemory } from '../../agent/lib/processes/return-memory.ts';

keepReturningMemory({ lookMs: 100 });
const before = process.memoryUsage.rss();
let buffers = Array.from({ length: 4_000 }, () => Buffer.alloc(50_000, 1));
if (process.memoryUsage.rss() < before + 150e6) throw new Error('The buffers took no memory');
buffers = buffers.filter((_, at) => at % 100 === 99);
while (process.memoryUsage.rss() > before + 50e6) await sleep(50);
console.log(buffers.length);
